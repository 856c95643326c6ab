package metastore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A forwarded restore that gets no answer is repeated, perhaps to the next controller.
func TestRepeatedRestoreSucceeds(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	first := start(t, files)
	made, err := first.create("orders", 1, nil)
	must.Succeed(t, err)
	must.Succeed(t, first.Keep(t.Context(), made.ID, time.Hour))
	restoring := metastore.WithRequest(t.Context(), "a")
	must.Succeed(t, first.RestoreTopic(restoring, "orders", made.ID, false).Err)

	next := start(t, files)
	if again := next.RestoreTopic(restoring, "orders", made.ID, false); again.Err != nil || again.Topic.ID != made.ID {
		t.Errorf("the same request: %+v", again)
	}
	if other := next.RestoreTopic(metastore.WithRequest(t.Context(), "b"), "orders", made.ID, false); !errors.Is(other.Err, metastore.ErrTopicExists) {
		t.Errorf("another request: %+v", other)
	}
}

func TestRepeatedSoftDeletionKeepsTheTopic(t *testing.T) {
	files, soft := vfs.NewMem(64<<20), func(o *metastore.Options) { o.SoftDelete = time.Hour }
	first := start(t, files, soft)
	made, err := first.create("orders", 1, nil)
	must.Succeed(t, err)
	deleting, ids := metastore.WithRequest(t.Context(), "a"), []uuid.UUID{made.ID}
	must.Succeed(t, first.DeleteTopics(deleting, ids)[0])

	next := start(t, files, soft)
	must.Succeed(t, next.DeleteTopics(deleting, ids)[0])
	if id, _ := next.Deleted(deleting, "orders", uuid.Nil); id != made.ID {
		t.Error("the repeated request would delete a new topic of this name")
	}
	if err := next.DeleteTopics(t.Context(), ids)[0]; !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("another request: %v", err)
	}
	must.Succeed(t, next.RestoreTopic(t.Context(), "orders", made.ID, false).Err)
	must.Succeed(t, next.DeletePermanently(t.Context(), made.ID))
	if left, _ := next.SoftDeleted(); len(left) > 0 {
		t.Errorf("after a permanent deletion: %v", left)
	}
}
