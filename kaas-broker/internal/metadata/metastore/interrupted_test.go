package metastore_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// The caller leaves before each file operation of a change. Without any time passing, the change is
// then complete or can be repeated, and nothing is left half done.
func TestCallerLeavesDuringChange(t *testing.T) {
	for name, test := range map[string]struct {
		change func(ctx context.Context, p *process, id uuid.UUID) error
		// again is the error of a repeat after the change has completed.
		again      error
		topic      string
		partitions int32 // of topic afterwards; 0: it is gone
	}{
		"create": {func(ctx context.Context, p *process, _ uuid.UUID) error {
			return p.CreateTopics(ctx, []metastore.NewTopic{{Name: "new", Partitions: 3}}, false)[0].Err
		}, metastore.ErrTopicExists, "new", 3},
		"grow": {func(ctx context.Context, p *process, _ uuid.UUID) error {
			return p.CreatePartitions(ctx, []metastore.Growth{{Topic: "t", Total: 4}}, false)[0].Err
		}, metastore.ErrInvalidPartitions, "t", 4},
		"delete": {func(ctx context.Context, p *process, id uuid.UUID) error {
			return p.DeleteTopics(ctx, []uuid.UUID{id})[0]
		}, metastore.ErrUnknownTopic, "t", 0},
		"keep for no time": {func(ctx context.Context, p *process, id uuid.UUID) error {
			return p.Keep(ctx, id, 0)
		}, metastore.ErrUnknownTopic, "t", 0},
	} {
		t.Run(name, func(t *testing.T) {
			for operation, more := 1, true; more; operation++ {
				synctest.Test(t, func(t *testing.T) {
					f := newFrost()
					p := start(t, faultfs.NewFault(vfs.NewMem(64<<20), f.hook))
					defer p.run(t)()
					topic, err := p.create("t", 2, nil)
					must.Succeed(t, err)
					synctest.Wait()

					more = leaveBefore(t, f, operation, func(ctx context.Context) { _ = test.change(ctx, p, topic.ID) })
					for _, row := range p.assignments.Current().Topics() {
						if row.State == assignment.Making || row.State == assignment.Deleting && row.Cleared.IsZero() {
							t.Fatalf("operation %d: topic %s is still %s", operation, row.Name, row.State)
						}
					}
					if err := test.change(t.Context(), p, topic.ID); err != nil && !errors.Is(err, test.again) {
						t.Fatalf("operation %d: the repeat failed: %v", operation, err)
					}
					if test.partitions > 0 {
						if got := p.topic(t, test.topic).Partitions; got != test.partitions {
							t.Fatalf("operation %d: %d partitions, want %d", operation, got, test.partitions)
						}
						p.leadAll(t, p.topic(t, test.topic))
					}
				})
			}
		})
	}
}

// leaveBefore cancels a change before one of its file operations, and returns when the store is
// idle. It reports whether there were so many operations.
func leaveBefore(t *testing.T, f *frost, operation int, change func(context.Context)) (reached bool) {
	ctx, leave := context.WithCancel(t.Context())
	f.freezeBefore(operation)
	go change(ctx)
	synctest.Wait()
	select {
	case <-f.frozen:
		reached = true
	default:
	}
	leave()
	synctest.Wait()
	f.freezeBefore(-1)
	close(f.thawed)
	synctest.Wait()
	return reached
}
