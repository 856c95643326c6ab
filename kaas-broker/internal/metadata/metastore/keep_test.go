package metastore_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// The time of a topic begins when it is soft-deleted, however long the controller had nothing to do
// before.
func TestSoftDeletedTopicHasItsWholeTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, vfs.NewMem(64<<20))
		defer p.run(t)()
		made, err := p.create("orders", 1, nil)
		must.Succeed(t, err)
		time.Sleep(50 * time.Minute)
		must.Succeed(t, p.Keep(t.Context(), made.ID, 30*time.Minute))
		time.Sleep(25 * time.Minute)
		if row, found := p.assignments.Current().Topic(made.ID); !found || row.State != assignment.SoftDeleted {
			t.Fatalf("after 25 of 30 minutes: %+v", row)
		}
		time.Sleep(10 * time.Minute)
		if row, found := p.assignments.Current().Topic(made.ID); found && row.State == assignment.SoftDeleted {
			t.Errorf("after 35 of 30 minutes: %+v", row)
		}
	})
}

// Only the time in which a controller runs counts: a cluster that was off for a week has lost
// nothing.
func TestSoftDeletedTopicGoesWhenItsTimeHasPassed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := vfs.NewMem(64 << 20)
		first := start(t, files)
		made, err := first.create("orders", 1, nil)
		must.Succeed(t, err)
		must.Succeed(t, first.Keep(t.Context(), made.ID, 24*time.Hour))
		stop := first.run(t)
		time.Sleep(20 * time.Hour)
		stop()
		first.assignments.Close()
		time.Sleep(7 * 24 * time.Hour)

		second := start(t, files)
		defer second.run(t)()
		time.Sleep(3 * time.Hour)
		if row, found := second.assignments.Current().Topic(made.ID); !found || row.State != assignment.SoftDeleted {
			t.Fatalf("after 23 of 24 hours: %+v", row)
		}
		time.Sleep(90 * time.Minute)
		synctest.Wait()
		if row, found := second.assignments.Current().Topic(made.ID); found && row.State == assignment.SoftDeleted {
			t.Errorf("after more than 24 hours: %+v", row)
		}
	})
}

// disk is full when isFull says so.
type disk struct {
	vfs.FS
	isFull func() bool
}

func (d *disk) Usage() (vfs.Usage, error) {
	usage, err := d.FS.Usage()
	if d.isFull() {
		usage.Free = 0
	}
	return usage, err
}

// Deleting topics on a full volume frees space, and no more topics are purged than necessary.
func TestSoftDeletedTopicGoesWhenTheVolumeIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := &disk{vfs.NewMem(64 << 20), func() bool { return false }}
		p := start(t, files)
		older, err := p.create("older", 1, nil)
		must.Succeed(t, err)
		later, err := p.create("later", 1, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.Keep(t.Context(), later.ID, 24*time.Hour))
		must.Succeed(t, p.Keep(t.Context(), older.ID, 23*time.Hour))
		tiered, err := p.create("tiered", 1, nil)
		must.Succeed(t, err)
		_, err = p.assignments.Change(t.Context(), func(draft *assignment.Draft) error {
			row, _ := draft.Topic(tiered.ID)
			row = row.Clone()
			row.State, row.KeepFor, row.Config = assignment.SoftDeleted, 22*time.Hour, map[string]string{"remote.storage.enable": "true"}
			draft.Put(row)
			return nil
		})
		must.Succeed(t, err)
		stop := p.run(t)
		time.Sleep(time.Hour)
		stop()
		isSoftDeleted := func(topic *catalog.Topic) bool {
			row, found := p.assignments.Current().Topic(topic.ID)
			return found && row.State == assignment.SoftDeleted
		}
		if !isSoftDeleted(older) || !isSoftDeleted(later) {
			t.Fatal("a topic is gone while there is room")
		}

		files.isFull = func() bool { // until the older topic's files are gone
			row, found := p.assignments.Current().Topic(older.ID)
			return found && row.Cleared.IsZero()
		}
		defer p.run(t)()
		time.Sleep(time.Minute)
		if isSoftDeleted(older) {
			t.Error("the volume is full, and the oldest topic is kept")
		}
		if !isSoftDeleted(later) {
			t.Error("a topic is gone whose room is not needed")
		}
		if !isSoftDeleted(tiered) {
			t.Error("a tiered topic is gone early, with its remote records")
		}
	})
}

func TestRestartsDoNotKeepASoftDeletedTopic(t *testing.T) {
	for _, c := range []struct{ keep, term time.Duration }{
		{30 * time.Second, 12 * time.Second}, {5 * time.Minute, 12 * time.Second}, {2 * time.Hour, 5 * time.Minute},
	} {
		t.Run(c.keep.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				files := vfs.NewMem(64 << 20)
				p := start(t, files)
				made, err := p.create("orders", 1, nil)
				must.Succeed(t, err)
				must.Succeed(t, p.Keep(t.Context(), made.ID, c.keep))
				for served := c.term; ; served += c.term {
					stop := p.run(t)
					time.Sleep(c.term)
					left, _ := p.SoftDeleted()
					stop()
					p.assignments.Close()
					if len(left) == 0 && served >= c.keep {
						return
					} else if len(left) == 0 || served > 2*c.keep {
						t.Fatalf("soft-deleted after %v: %+v", served, left)
					}
					p = start(t, files)
				}
			})
		})
	}
}

func TestTimeLeftIsExactWithFewWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, vfs.NewMem(64<<20))
		defer p.run(t)()
		made, err := p.create("orders", 1, nil)
		must.Succeed(t, err)
		must.Succeed(t, p.Keep(t.Context(), made.ID, time.Hour))
		before := p.assignments.Current().Generation
		for want := int64(3600 - 7); want > 0; want -= 7 {
			time.Sleep(7 * time.Second)
			if left, _ := p.SoftDeleted(); len(left) != 1 || left[0].SecondsLeft != want {
				t.Fatalf("want %d seconds left, got %+v", want, left)
			}
		}
		if writes := p.assignments.Current().Generation - before; writes > 60 {
			t.Errorf("the assignment was written %d times", writes)
		}
	})
}
