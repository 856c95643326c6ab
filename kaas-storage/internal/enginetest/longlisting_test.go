package enginetest_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

func TestLongListingWaitsForTheJournalsFence(t *testing.T) {
	for name, c := range map[string]struct {
		other    time.Duration // until another takeover fences the journal
		listings int
	}{
		"in time":            {70 * time.Millisecond, 2},
		"during the listing": {120 * time.Millisecond, 3},
		"too late":           {time.Second, 3},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := newJournalServer()
				a, b := newJournalBroker(t, server, "a", storage.Options{}), newJournalBroker(t, server, "b", storage.Options{})
				a.take("small")
				appendDurable(t, a.take("large"), records(t, "r", 1, 1))
				dir := a.open("large")
				defer dir.Close()
				for base := range 1500 {
					file, err := dir.Create(fmt.Sprintf("%020d.00000000.index", base))
					must.Succeed(t, err)
					must.Succeed(t, file.Close())
				}
				must.Succeed(t, dir.Sync())
				listings := 0
				slow, err := faultfs.NewFault(b.fs, func(op vfs.Op) error {
					if op.Kind == vfs.OpList && op.After && strings.Contains(op.Path, "large") {
						listings++
						time.Sleep(50 * time.Millisecond)
					}
					return nil
				}).OpenDir("large")
				must.Succeed(t, err)
				var other sync.WaitGroup
				defer other.Wait()
				other.Go(func() {
					time.Sleep(c.other)
					b.take("small")
				})
				p, err := b.engine.Take(t.Context(), slow, storage.TakeOptions{Path: "large", Volume: b.volume, Config: storage.DefaultConfig()})
				must.Succeed(t, err)
				if end := p.Offsets().LogEnd; listings != c.listings || end != 1 {
					t.Errorf("%d listings and the log end %d, want %d and 1", listings, end, c.listings)
				}
			})
		})
	}
}
