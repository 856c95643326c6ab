package enginetest_test

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"testing"

	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/internal/must"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// tornListings is a directory whose listings are not atomic.
type tornListings struct {
	vfs.Dir
	listings int
	// during runs within a listing, and returns the names that the listing misses.
	during func(listing int) []string
}

func (d *tornListings) List() ([]vfs.Entry, error) {
	d.listings++
	missed := d.during(d.listings)
	entries, err := d.Dir.List()
	return slices.DeleteFunc(entries, func(e vfs.Entry) bool { return slices.Contains(missed, e.Name) }), err
}

// A listing may miss a claim under both of its names while a move renames it. Whichever listing
// that is, and whatever the first one has missed of a new leader, either the rename fails or the
// takeover does.
func TestTakeoverFindsAMoveThatAListingMisses(t *testing.T) {
	const claim1, claim2, manifest2 = "leader.00000001", "leader.00000002", "manifest.00000002"
	for name, c := range map[string]struct {
		mover  int      // its epoch; 2 takes over during the first listing
		missed []string // by the first listing
	}{
		"known leader":                {1, nil},
		"unseen leader":               {2, []string{claim2, manifest2}},
		"leader with unseen claim":    {2, []string{claim2}},
		"leader with unseen manifest": {2, []string{manifest2}},
		"both manifests unseen":       {2, []string{"manifest.00000001", manifest2}},
	} {
		for torn := 1; torn <= 4; torn++ {
			t.Run(fmt.Sprintf("%s, listing %d", name, torn), func(t *testing.T) {
				b := newBench(t, vfs.NewMem(0), storage.Options{})
				b.take()
				dir := b.dir()
				defer dir.Close()
				moved := false
				during := func(listing int) (missed []string) {
					if listing == 1 && c.mover == 2 {
						b.take()
						must.Succeed(t, dir.Mkdir(claim1)) // as the listing saw it before its removal
						missed = c.missed
					}
					if listing != torn {
						return missed
					}
					from, to := fmt.Sprintf("leader.%08x", c.mover), fmt.Sprintf("moved.%08x.other", c.mover)
					err := dir.Rename(from, to)
					if moved = err == nil; !moved && !errors.Is(err, fs.ErrNotExist) {
						t.Error(err)
					}
					return append(slices.Clone(missed), from, to)
				}
				_, err := b.engine.Take(t.Context(), &tornListings{Dir: b.dir(), during: during}, storage.TakeOptions{Config: b.config})
				if moved && err == nil || !moved && err != nil {
					t.Errorf("moved: %t, takeover: %v", moved, err)
				}
			})
		}
	}
}
