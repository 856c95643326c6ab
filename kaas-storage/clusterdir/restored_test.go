package clusterdir_test

import (
	"os"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
)

func TestRestoresOfOneSnapshotGiveDifferentProducerIDs(t *testing.T) {
	repaired := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, later := range map[string]time.Duration{
		"a minute after a repair": time.Minute,
		"a day after a repair":    24 * time.Hour,
		"with a clock behind":     -24 * time.Hour,
	} {
		t.Run(name, func(t *testing.T) {
			given := map[int64]bool{}
			repair := func(root string, now time.Time) {
				d := open(t, disk(t, root), clusterdir.Options{})
				if err := d.SkipProducerIDs(now); err != nil {
					t.Fatal(err)
				}
				for range 3 {
					first, _, err := d.NextProducerBlock(t.Context())
					if err != nil || given[first] {
						t.Fatalf("the block at %d was given before: %v", first, err)
					}
					given[first] = true
				}
			}
			snapshot := t.TempDir()
			repair(snapshot, repaired)
			for restores := range 3 {
				restored := t.TempDir()
				if err := os.CopyFS(restored, os.DirFS(snapshot)); err != nil {
					t.Fatal(err)
				}
				repair(restored, repaired.Add(later+time.Duration(restores)*time.Second))
			}
		})
	}
}
