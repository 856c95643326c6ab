package metastore_test

import (
	"errors"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// A broker repeats a request whose controller has not answered. The next controller tells it from
// another client's.
func TestNextControllerKnowsRequests(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	first := start(t, files)
	creating, deleting, other := metastore.WithRequest(t.Context(), "a"), metastore.WithRequest(t.Context(), "b"), metastore.WithRequest(t.Context(), "c")
	made := first.CreateTopics(creating, []metastore.NewTopic{{Name: "kept", Partitions: 1}, {Name: "removed", Partitions: 1}}, false)
	must.Succeed(t, made[0].Err)
	must.Succeed(t, made[1].Err)
	kept, removed := made[0].Topic, made[1].Topic
	must.Succeed(t, first.DeleteTopics(deleting, []uuid.UUID{removed.ID})[0])

	next := start(t, files)
	if topic, known := next.Made(creating, "kept"); !known || topic.ID != kept.ID {
		t.Errorf("the topic of a repeated request: %v, %t", topic, known)
	}
	if _, known := next.Made(other, "kept"); known {
		t.Error("a topic is taken for that of another request")
	}
	if _, known := next.Made(t.Context(), "kept"); known {
		t.Error("a topic is taken for that of a request without an id")
	}
	for name, id := range map[string]uuid.UUID{"removed": uuid.Nil, "": removed.ID} {
		if found, known := next.Deleted(deleting, name, id); !known || found != removed.ID {
			t.Errorf("deletion of %q, %s by a repeated request: %s, %t", name, id, found, known)
		}
		if _, known := next.Deleted(other, name, id); known {
			t.Errorf("the deletion of %q, %s is taken for that of another request", name, id)
		}
	}

	// A namesake that was made since is not what the deletion meant.
	if _, err := next.create("removed", 1, nil); err != nil {
		t.Fatal(err)
	}
	if found, _ := next.Deleted(deleting, "removed", uuid.Nil); found != removed.ID {
		t.Errorf("the repeated deletion found %s, want %s", found, removed.ID)
	}
}

// Another client may delete a topic before the broker that forwarded its creation has got an
// answer. The repeat must not bring the topic back.
func TestRepeatedCreationDoesNotReviveATopic(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	first := start(t, files)
	creating := metastore.WithRequest(t.Context(), "a")
	topics := []metastore.NewTopic{{Name: "orders", Partitions: 1}}
	must.Succeed(t, first.CreateTopics(creating, topics, false)[0].Err)
	must.Succeed(t, first.remove("orders"))

	next := start(t, files)
	if again := next.CreateTopics(creating, topics, false)[0]; !errors.Is(again.Err, metastore.ErrUnknownTopic) {
		t.Errorf("a deleted topic is back: %+v, %v", again.Topic, again.Err)
	}
	must.Succeed(t, next.CreateTopics(metastore.WithRequest(t.Context(), "b"), topics, false)[0].Err)
}

// The first attempt may still be under way at the same controller: it was only its connection that
// broke.
func TestRequestsAreRepeatedWhileTheyAreExecuted(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	request := metastore.WithRequest(t.Context(), "a")
	topics := []metastore.NewTopic{{Name: "orders", Partitions: 1}}
	made := p.CreateTopics(request, topics, false)[0]
	must.Succeed(t, made.Err)
	if again := p.CreateTopics(request, topics, false)[0]; again.Err != nil || again.Topic.ID != made.Topic.ID {
		t.Errorf("created again: %+v, %v", again.Topic, again.Err)
	}
	if other := p.CreateTopics(metastore.WithRequest(t.Context(), "b"), topics, false)[0]; !errors.Is(other.Err, metastore.ErrTopicExists) {
		t.Errorf("created by another request: %v", other.Err)
	}
	deletion := metastore.WithRequest(t.Context(), "c")
	for range 2 {
		must.Succeed(t, p.DeleteTopics(deletion, []uuid.UUID{made.Topic.ID})[0])
	}
	if err := p.DeleteTopics(t.Context(), []uuid.UUID{made.Topic.ID})[0]; !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("deleted by another request: %v", err)
	}
}
