package enginetest_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/logtool"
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
		"large segments":         {options{storage.WithConfig(storage.Config{Delete: true, RetentionBytes: 8192})}, 100, 100, 1},
		"long segments":          {options{storage.WithConfig(storage.Config{Delete: true, RetentionAge: time.Hour})}, 100, 100, 1},
		"chosen segments":        {options{storage.WithRetention(0, 8192), storage.WithConfig(storage.Config{SegmentBytes: 1 << 20})}, 100, 100, 1},
		"smallest segments":      {options{storage.WithRetention(time.Millisecond, 100)}, 0, 5, 0},
		"size":                   {options{storage.WithRetention(0, 8192)}, 8, 16, 0},
		"age":                    {options{storage.WithRetention(20*time.Minute, 0)}, 20, 28, 0},
		"no limits":              {options{storage.WithRetention(0, -1)}, 100, 100, 0},
		"before a configuration": {options{storage.WithRetention(0, 8192), sized}, 8, 16, 0},
	} {
		inBubble(t, name, func(t *testing.T) {
			var logged bytes.Buffer
			logger := zerolog.New(zerolog.SyncWriter(&logged)).Level(zerolog.WarnLevel)
			log, err := storage.OpenLog(t.Context(), vfs.NewMem(0), "log", append(c.options, storage.WithOptions(storage.Options{Logger: logger}))...)
			must.Succeed(t, err)
			for i := range byte(100) {
				_, err := log.Append(t.Context(), storage.Record{Key: []byte{i}, Value: make([]byte, 950)})
				must.Succeed(t, err)
				time.Sleep(time.Minute + time.Millisecond)
			}
			if start, end := log.Bounds(); end-start < c.least || end-start > c.most {
				t.Errorf("the log has the offsets %d to %d", start, end)
			}
			must.Succeed(t, log.Close(t.Context()))
			if strings.Count(logged.String(), "WithRetention") != c.warnings {
				t.Errorf("want %d warnings in: %s", c.warnings, &logged)
			}
		})
	}
}

func TestRetentionOfAShortProgram(t *testing.T) {
	type options = []storage.LogOption
	literal := storage.WithConfig(storage.Config{Delete: true, RetentionBytes: 8192, RetentionAge: time.Hour, SegmentBytes: 4096})
	never := storage.WithOptions(storage.Options{RetentionInterval: -1})
	for name, c := range map[string]struct {
		options                   options
		running, closed, reopened int64 // records that stay
	}{
		"size":                {options{storage.WithRetention(0, 8192)}, 12, 12, 12},
		"age":                 {options{storage.WithRetention(time.Hour, 0)}, 100, 100, 0},
		"short age":           {options{storage.WithRetention(time.Second, 0)}, 100, 0, 0},
		"without the option":  {options{literal}, 100, 100, 100},
		"passes switched off": {options{storage.WithRetention(time.Second, 8192), never}, 100, 100, 100},
	} {
		inBubble(t, name, func(t *testing.T) {
			disk := vfs.NewMem(0)
			expect := func(when string, start, end, want int64) {
				t.Helper()
				if end != 100 || end-start != want {
					t.Errorf("%s, the log has the offsets %d to %d, want %d records", when, start, end, want)
				}
			}
			log, err := storage.OpenLog(t.Context(), disk, "log", c.options...)
			must.Succeed(t, err)
			for range 100 {
				_, err := log.Append(t.Context(), storage.Record{Value: make([]byte, 950)})
				must.Succeed(t, err)
				synctest.Wait()
			}
			if start, end := log.Bounds(); end-start < c.running || end-start > c.running+4 {
				t.Errorf("while it is open, the log has the offsets %d to %d", start, end)
			}
			time.Sleep(2 * time.Second)
			must.Succeed(t, log.Close(t.Context()))

			dir, err := disk.OpenDir("log")
			must.Succeed(t, err)
			defer dir.Close()
			closed, err := logtool.Inspect(dir)
			must.Succeed(t, err)
			expect("after Close", closed.LogStart, closed.Recovery.Offset, c.closed)
			entries, err := dir.List()
			must.Succeed(t, err)
			files := slices.DeleteFunc(entries, func(e vfs.Entry) bool { return !strings.HasSuffix(e.Name, ".log") })
			if len(files) != len(closed.Segments) {
				t.Errorf("%d segments have the files %v", len(closed.Segments), files)
			}

			time.Sleep(2 * time.Hour)
			log, err = storage.OpenLog(t.Context(), disk, "log", c.options...)
			must.Succeed(t, err)
			start, end := log.Bounds()
			expect("after OpenLog", start, end, c.reopened)
			must.Succeed(t, log.Close(t.Context()))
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
