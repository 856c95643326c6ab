package enginetest_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestVolumeCountsSyncs(t *testing.T) {
	for name, o := range map[string]storage.Options{"direct": {}, "journaled": alwaysJournaled} {
		synctest.Test(t, func(t *testing.T) {
			b := newJournalBroker(t, newJournalServer(), "a", o)
			p := b.take("p")
			appendDurable(t, p, records(t, "first", 1, 1))
			synctest.Wait()
			countBefore, tookBefore := b.volume.Syncs()
			b.mu.Lock()
			b.fail = func(op vfs.Op) error {
				if op.Kind == vfs.OpSync {
					b.mu.Unlock() // time stands still while a goroutine waits for a mutex
					defer b.mu.Lock()
					time.Sleep(7 * time.Millisecond)
				}
				return nil
			}
			b.mu.Unlock()
			appendDurable(t, p, records(t, "second", 1, 1))
			if count, took := b.volume.Syncs(); count-countBefore != 1 || took-tookBefore != 7*time.Millisecond {
				t.Errorf("%s: %d syncs in %v, want 1 in 7ms", name, count-countBefore, took-tookBefore)
			}
		})
	}
}
