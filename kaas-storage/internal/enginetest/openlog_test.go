package enginetest_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestLogsShareAnEngineAndItsJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newJournalServer()
		a := newJournalBroker(t, server, "a", alwaysJournaled)
		closed, err := a.engine.OpenLog(t.Context(), a.volume, "closed")
		must.Succeed(t, err)
		log, err := a.engine.OpenLog(t.Context(), a.volume, "open")
		must.Succeed(t, err)
		must.Succeed(t, closed.Close(t.Context()))
		_, err = log.Append(t.Context(), storage.Record{Value: []byte("x")})
		if must.Succeed(t, err); a.boundTo("open") == "" || log.Partition().Config().RetentionAge >= 0 {
			t.Errorf("the log is bound to %q, with %+v", a.boundTo("open"), log.Partition().Config())
		}
		b := newJournalBroker(t, server, "b", storage.Options{}) // another machine, without a's page cache
		log, err = b.engine.OpenLog(t.Context(), b.volume, "open")
		must.Succeed(t, err)
		if _, end := log.Bounds(); end != 1 {
			t.Errorf("the log ends at %d", end)
		}
		if _, err := b.engine.OpenLog(t.Context(), b.volume, "other", storage.WithOptions(storage.Options{})); err == nil {
			t.Error("options for a running engine are ignored")
		}
	})
}

func TestLogWithJournalAfterPowerCuts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := faultfs.NewCrash(0)
		for run := range int64(3) {
			volume, err := storage.OpenVolume(disk, storage.VolumeOptions{})
			must.Succeed(t, err)
			engine, err := storage.NewEngine(alwaysJournaled)
			must.Succeed(t, err)
			defer engine.Close()
			for _, name := range []string{"a", "b"} {
				log, err := engine.OpenLog(t.Context(), volume, name, storage.WithJournal())
				must.Succeed(t, err)
				if offset, err := log.Append(t.Context(), storage.Record{}); offset != run || err != nil {
					t.Fatalf("run %d, log %s: offset %d, %v", run, name, offset, err)
				}
			}
			if left, err := engine.SweepJournals(t.Context(), volume, "", func(string) bool { return false }); left != 1 || err != nil {
				t.Errorf("run %d: %d journals, %v", run, left, err)
			}
			disk = disk.PowerCut(faultfs.SurviveNone)
		}
		for _, options := range [][]storage.LogOption{nil, {storage.WithJournal()}} {
			if _, err := storage.OpenLog(t.Context(), disk, "a", options...); err == nil || !strings.Contains(err.Error(), "Engine.OpenLog") {
				t.Errorf("without the volume: %v", err)
			}
		}
	})
}

func TestLogWithRepair(t *testing.T) {
	for name, c := range map[string]struct {
		harm func(*bench)
		want string
	}{
		"wrong bit":   {func(b *bench) { b.flip(b.logs()[0], 69) }, "[1 2]"},
		"no manifest": {func(b *bench) { b.remove("manifest.00000001") }, "[0 1 2]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBench(t, vfs.NewMem(16<<20), storage.Options{})
				p := b.take()
				for range 3 {
					appendDurable(t, p, records(t, "value", 1, 1))
				}
				synctest.Wait()
				p.Abandon()
				c.harm(b)
				if _, err := storage.OpenLog(t.Context(), b.fs, "p"); err == nil {
					t.Fatal("the damaged log opens")
				}
				log, err := storage.OpenLog(t.Context(), b.fs, "p", storage.WithRepair())
				must.Succeed(t, err)
				var offsets []int64
				for record, err := range log.Read(0) {
					must.Succeed(t, err)
					offsets = append(offsets, record.Offset)
				}
				if must.Succeed(t, log.Close(t.Context())); fmt.Sprint(offsets) != c.want {
					t.Errorf("offsets %v, want %s", offsets, c.want)
				}
			})
		})
	}
}
