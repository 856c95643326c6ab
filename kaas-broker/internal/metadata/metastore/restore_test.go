package metastore_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/topicdir"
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
	files, soft := vfs.NewMem(64<<20), func(o *metastore.Options) { o.SoftDelete = func() time.Duration { return time.Hour } }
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

func TestRestoreFencesANamesakeThatCameAndWentMeanwhile(t *testing.T) {
	var meanwhile atomic.Pointer[func()]
	p := start(t, vfs.NewMem(64<<20), func(o *metastore.Options) {
		o.SoftDelete = func() time.Duration { return time.Hour }
		o.Abandon = func(context.Context, uuid.UUID) error {
			if interrupt := meanwhile.Swap(nil); interrupt != nil {
				(*interrupt)()
			}
			return nil
		}
	})
	engine, err := storage.NewEngine(storage.Options{RetentionInterval: -1})
	must.Succeed(t, err)
	defer engine.Close()
	var ids []uuid.UUID
	var leaders []*storage.Partition // which never hear of a deletion
	comeAndGo := func() {
		made, err := p.create("orders", 1, nil)
		must.Succeed(t, err)
		dir, err := topicdir.OpenPartition(p.volume, topicdir.Topic{Name: "orders", ID: made.ID}, 0, 0)
		must.Succeed(t, err)
		leader, err := engine.Take(t.Context(), dir, storage.TakeOptions{Volume: p.volume, Config: storage.DefaultConfig()})
		must.Succeed(t, err)
		ids, leaders = append(ids, made.ID), append(leaders, leader)
		must.Succeed(t, p.remove("orders"))
	}
	comeAndGo()
	comeAndGo()
	meanwhile.Store(&comeAndGo)
	must.Succeed(t, p.RestoreTopic(t.Context(), "orders", ids[0], false).Err)
	if len(leaders) != 3 {
		t.Fatal("the restore was not interrupted")
	}
	for i, leader := range leaders {
		if err := leader.Confirm(t.Context(), time.Now()); !errors.Is(err, storage.ErrFenced) {
			t.Errorf("the leader of topic %d sees %v", i, err)
		}
		leader.Abandon()
	}
}
