package enginetest_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-codec/batch"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestLogDefaultsTheZerosOfALiteral(t *testing.T) {
	noBytes := storage.DefaultLogConfig()
	noBytes.RetentionBytes = 0
	for name, c := range map[string]struct {
		config storage.Config
		start  int64
	}{
		"age":                   {storage.Config{Delete: true, RetentionAge: 24 * time.Hour}, 0},
		"size":                  {storage.Config{Delete: true, RetentionBytes: 1 << 20}, 0},
		"no limit":              {storage.Config{Delete: true}, 0},
		"age that has passed":   {storage.Config{Delete: true, RetentionAge: time.Minute}, 20},
		"age and SegmentBytes":  {storage.Config{Delete: true, RetentionAge: 24 * time.Hour, SegmentBytes: 64 << 20}, 0},
		"size and SegmentBytes": {storage.Config{Delete: true, RetentionBytes: 1 << 30, SegmentBytes: 64 << 20}, 0},
		"zero in the defaults":  {noBytes, 20},
	} {
		inBubble(t, name, func(t *testing.T) {
			log, err := storage.OpenLog(t.Context(), vfs.NewMem(0), "log", storage.WithConfig(c.config))
			must.Succeed(t, err)
			defer log.Close(t.Context())
			_, err = log.Append(t.Context(), make([]storage.Record, 20)...)
			must.Succeed(t, err)
			time.Sleep(11 * time.Minute)
			if start, end := log.Bounds(); start != c.start || end != 20 {
				t.Errorf("the log has offsets %d to %d", start, end)
			}
		})
	}
}

func TestRemoteLiteralInTheDefaultsHasNoLocalLimit(t *testing.T) {
	b := newBench(t, vfs.NewMem(0), storage.Options{})
	b.config.Remote = storage.RemoteConfig{Enabled: true}
	if got := b.take().Config().Remote; got.LocalRetentionAge >= 0 || got.LocalRetentionBytes >= 0 {
		t.Errorf("%+v", got)
	}
}

func TestCompactedLogRefusesRecordsWithoutAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, err := storage.OpenLog(t.Context(), vfs.NewMem(0), "log", storage.WithConfig(storage.Config{Compact: true}))
		must.Succeed(t, err)
		defer log.Close(t.Context())
		want := storage.DefaultLogConfig()
		want.Compact, want.Delete, want.VerifyTransactions = true, false, false
		if got := log.Partition().Config(); got != want {
			t.Errorf("a number has no default: %+v", got)
		}
		if _, err := log.Append(t.Context(), storage.Record{Key: []byte("a")}, storage.Record{}); !errors.Is(err, batch.ErrInvalidRecord) {
			t.Errorf("without a key: %v", err)
		}
		if offset, err := log.Append(t.Context(), storage.Record{Key: []byte{}}); offset != 0 || err != nil {
			t.Errorf("with an empty key: offset %d, %v", offset, err)
		}
	})
}

func TestOpenLogRefusesNil(t *testing.T) {
	engine, err := storage.NewEngine(storage.Options{})
	must.Succeed(t, err)
	defer engine.Close()
	for _, volume := range []*storage.Volume{nil, {}} {
		if _, err := engine.OpenLog(t.Context(), volume, "log"); err == nil {
			t.Error("a log opens without a volume")
		}
	}
	if _, err := storage.OpenLog(t.Context(), nil, "log"); err == nil {
		t.Error("a log opens without a file system")
	}
}

func TestZeroVolumeDescribesItself(t *testing.T) {
	var v storage.Volume
	if syncs, _ := v.Syncs(); v.ID() != "" || v.FS() != nil || v.Full() || v.FencingError() != nil || syncs != 0 {
		t.Error("the zero Volume has state")
	}
}
