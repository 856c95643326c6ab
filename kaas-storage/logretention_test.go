package storage_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestRetentionOfALog(t *testing.T) {
	type options = []storage.LogOption
	switchedOff := storage.DefaultLogConfig()
	switchedOff.Delete, switchedOff.RetentionBytes = false, 8192
	sized := storage.WithConfig(storage.Config{RetentionBytes: 8192})
	for name, c := range map[string]struct {
		options     options
		least, most int64 // records that stay
		warnings    int
	}{
		"none":                   {nil, 100, 100, 0},
		"compacted":              {options{storage.WithConfig(storage.Config{Compact: true})}, 100, 100, 0},
		"size without Delete":    {options{sized}, 100, 100, 1},
		"age without Delete":     {options{storage.WithConfig(storage.Config{Compact: true, RetentionAge: time.Minute})}, 100, 100, 1},
		"Delete switched off":    {options{storage.WithConfig(switchedOff)}, 100, 100, 1},
		"size":                   {options{storage.WithRetention(0, 8192)}, 8, 16, 0},
		"age":                    {options{storage.WithRetention(20*time.Minute, 0)}, 20, 28, 0},
		"no limits":              {options{storage.WithRetention(0, -1)}, 100, 100, 0},
		"before a configuration": {options{storage.WithRetention(0, 8192), sized}, 8, 16, 0},
	} {
		inBubble(t, name, func(t *testing.T) {
			var logged bytes.Buffer
			logger := zerolog.New(zerolog.SyncWriter(&logged)).Level(zerolog.WarnLevel)
			log, err := storage.OpenLog(t.Context(), vfs.NewMem(0), "log", append(c.options, storage.WithOptions(storage.Options{Logger: logger}))...)
			must(t, err)
			for i := range byte(100) {
				_, err := log.Append(t.Context(), storage.Record{Key: []byte{i}, Value: make([]byte, 950)})
				must(t, err)
				time.Sleep(time.Minute + time.Millisecond)
			}
			if start, end := log.Bounds(); end-start < c.least || end-start > c.most {
				t.Errorf("the log has the offsets %d to %d", start, end)
			}
			must(t, log.Close(t.Context()))
			if strings.Count(logged.String(), "WithRetention") != c.warnings {
				t.Errorf("want %d warnings in: %s", c.warnings, &logged)
			}
		})
	}
}

func TestPartitionWarnsOfRetentionInALiteral(t *testing.T) {
	var logged bytes.Buffer
	b := newBench(t, vfs.NewMem(0), storage.Options{Logger: zerolog.New(&logged).Level(zerolog.WarnLevel)})
	b.config.Delete, b.config.Compact = false, true // a broker's compacted topic
	p := b.take()
	if p.SetConfig(b.config); logged.Len() > 0 {
		t.Errorf("logged %s", &logged)
	}
	if p.SetConfig(storage.Config{RetentionAge: time.Hour}); !strings.Contains(logged.String(), "without Config.Delete") {
		t.Errorf("logged %q", &logged)
	}
}
