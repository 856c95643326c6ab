package metastore_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Every clone and every restored topic has a paused cleanup.
func TestDeletionOfAPausedTopicExpires(t *testing.T) {
	for name, full := range map[string]bool{"in time": false, "on a full volume": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				files := &disk{vfs.NewMem(64 << 20), func() bool { return false }}
				p := start(t, files)
				create := func(name string) uuid.UUID {
					made, err := p.create(name, 1, map[string]string{topicconfig.CleanupPaused: "true"})
					must.Succeed(t, err)
					return made.ID
				}
				deleted, restored, repaired := create("deleted"), create("restored"), create("repaired")
				must.Succeed(t, p.Keep(t.Context(), deleted, time.Hour))
				must.Succeed(t, p.Keep(t.Context(), restored, time.Hour))
				if row, err := p.Restore(t.Context(), restored); err != nil || !topicconfig.IsCleanupPaused(row.Config) {
					t.Errorf("the restored topic is %+v: %v", row, err)
				}
				_, err := p.assignments.Change(t.Context(), func(draft *assignment.Draft) error {
					row, _ := draft.Topic(repaired)
					row = row.Clone()
					row.State, row.KeepFor = assignment.SoftDeleted, time.Minute
					draft.Put(row)
					return nil
				})
				must.Succeed(t, err)
				files.isFull = func() bool { return full }
				defer p.run(t)()
				if time.Sleep(time.Minute); !full {
					time.Sleep(time.Hour)
				}
				if left, _ := p.SoftDeleted(); len(left) != 1 || left[0].ID != repaired {
					t.Errorf("soft-deleted are %+v", left)
				}
			})
		})
	}
}
