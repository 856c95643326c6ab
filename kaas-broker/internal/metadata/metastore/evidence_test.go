package metastore_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestNameIsNotReusedWhileALeaderCannotBeFenced(t *testing.T) {
	for name, c := range map[string]struct {
		partition assignment.Partition
		softly    bool
		refusal   error
	}{
		"location is offline":        {partition: assignment.Partition{Volume: "premium"}, refusal: volumes.ErrOffline},
		"soft-deleted":               {partition: assignment.Partition{Volume: "premium"}, softly: true, refusal: volumes.ErrOffline},
		"target is offline":          {partition: assignment.Partition{Target: "premium"}, refusal: volumes.ErrOffline},
		"location is not configured": {partition: assignment.Partition{Volume: "elsewhere"}, refusal: volumes.ErrUnknown},
		"location was given up":      {partition: assignment.Partition{Volume: "lost"}},
		"another volume is absent":   {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				frozen := errors.New("broker 2 is silent")
				p := startPooled(t, func(o *metastore.Options) {
					o.AllApplied = func(context.Context, assignment.Version) error { return frozen }
					o.VolumeKnown = func(name string) (bool, error) { return name != "lost", nil }
				})
				onDefault := map[string]string{"kaas.volumes": "default"}
				former, err := p.create("t", 1, onDefault)
				must.Succeed(t, err)
				_, err = p.assignments.Change(t.Context(), func(draft *assignment.Draft) error {
					row, _ := draft.Topic(former.ID)
					next := row.Clone()
					next.Partitions[0] = c.partition
					draft.Put(next)
					return nil
				})
				must.Succeed(t, err)
				p.setOffline("premium")
				if c.softly {
					must.Succeed(t, p.Keep(t.Context(), former.ID, 24*time.Hour))
				} else {
					must.Succeed(t, p.remove("t"))
				}
				stop := p.run(t)
				time.Sleep(2 * time.Hour)
				stop()

				_, err = p.create("t", 1, onDefault)
				if !errors.Is(err, c.refusal) {
					t.Fatalf("error %v, want %v", err, c.refusal)
				}
				if err == nil {
					return
				}
				if !strings.Contains(err.Error(), frozen.Error()) || !strings.Contains(err.Error(), "--lost-volume") {
					t.Errorf("the error gives no reason or no advice: %v", err)
				}
				built, err := topicdir.List(p.open["default"])
				must.Succeed(t, err)
				for _, dir := range built {
					if dir.ID != former.ID {
						t.Errorf("the refused topic has the directory %+v", dir)
					}
				}
				frozen = nil
				_, err = p.create("t", 1, onDefault)
				must.Succeed(t, err)
			})
		})
	}
}

func TestVolumeThatIsBrieflyFullPurgesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var full atomic.Bool
		p := start(t, &disk{vfs.NewMem(64 << 20), full.Load})
		var ids []uuid.UUID
		for _, name := range []string{"a", "b"} {
			topic, err := p.create(name, 1, nil)
			must.Succeed(t, err)
			must.Succeed(t, p.Keep(t.Context(), topic.ID, 24*time.Hour))
			ids = append(ids, topic.ID)
		}
		kept := func() (count int) {
			for _, id := range ids {
				if row, _ := p.assignments.Current().Topic(id); row.State == assignment.SoftDeleted {
					count++
				}
			}
			return count
		}
		fillFor := func(d time.Duration) {
			full.Store(true)
			p.ApplyLimits() // wakes Run
			time.Sleep(d)
			full.Store(false)
			time.Sleep(time.Minute)
		}
		defer p.run(t)()
		for range 3 {
			fillFor(8 * time.Second)
		}
		if kept() != 2 {
			t.Fatalf("%d of 2 topics are left after short peaks", kept())
		}
		fillFor(19 * time.Second) // the space of the first purge shows late
		if kept() != 1 {
			t.Errorf("%d of 2 topics are left, want 1", kept())
		}
	})
}

// An assignment from an older backup lacks the rows of newer topics.
func TestDirectoryWithoutARowStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPooled(t)
		unlisted, err := p.create("t", 2, nil)
		must.Succeed(t, err)
		_, err = p.assignments.Change(t.Context(), func(draft *assignment.Draft) error {
			draft.Remove(unlisted.ID)
			return nil
		})
		must.Succeed(t, err)
		defer p.run(t)()
		_, err = p.create("t", 2, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.remove("t"))
		time.Sleep(3 * time.Hour)
		for _, volume := range []string{"default", "bulk"} {
			if left, err := topicdir.List(p.open[volume]); err != nil || len(left) != 1 || left[0].ID != unlisted.ID {
				t.Errorf("volume %s has %+v, error %v", volume, left, err)
			}
		}
	})
}
