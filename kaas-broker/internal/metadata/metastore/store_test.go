package metastore_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/catalog"
	"github.com/kaas-rs/kaas/kaas-broker/internal/metadata/metastore"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestTopicsOfOneRequest(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20), func(o *metastore.Options) {
		o.MaxPartitions = 10
		o.CheckCapacity = func(partitions int) error {
			if partitions > 20 {
				return errors.New("20 partitions at most")
			}
			return nil
		}
	})
	_, err := p.create("there", 1, nil)
	must.Succeed(t, err)
	tests := []struct {
		topic metastore.NewTopic
		want  error
	}{
		{metastore.NewTopic{Name: "good", Partitions: 10}, nil},
		{metastore.NewTopic{Name: "good", Partitions: 1}, metastore.ErrTopicExists},
		{metastore.NewTopic{Name: "there", Partitions: 1}, metastore.ErrTopicExists},
		{metastore.NewTopic{Name: "a.b", Partitions: 1}, nil},
		{metastore.NewTopic{Name: "a_b", Partitions: 1}, metastore.ErrCollision},
		{metastore.NewTopic{Name: "..", Partitions: 1}, catalog.ErrInvalidName},
		{metastore.NewTopic{Name: "none", Partitions: 0}, metastore.ErrInvalidPartitions},
		{metastore.NewTopic{Name: "many", Partitions: 11}, metastore.ErrInvalidPartitions},
		{metastore.NewTopic{Name: "full", Partitions: 9}, metastore.ErrPartitionLimit},
		{metastore.NewTopic{Name: "odd", Partitions: 1, Config: map[string]string{"retention.ms": "soon"}}, metastore.ErrInvalidConfig},
	}
	topics := make([]metastore.NewTopic, len(tests))
	for i := range tests {
		topics[i] = tests[i].topic
	}
	for _, validateOnly := range []bool{true, false} {
		for i, outcome := range p.CreateTopics(t.Context(), topics, validateOnly) {
			if !errors.Is(outcome.Err, tests[i].want) || (outcome.Err == nil) != (tests[i].want == nil) {
				t.Errorf("%s, only asked %t: %v, want %v", tests[i].topic.Name, validateOnly, outcome.Err, tests[i].want)
			}
			if outcome.Err == nil && (outcome.Topic.ID == uuid.Nil) != validateOnly {
				t.Errorf("%s: %+v", tests[i].topic.Name, outcome.Topic)
			}
		}
	}
	p.leadAll(t, p.topic(t, "good"))
	p.leadAll(t, p.topic(t, "a.b"))
	if n := p.catalog.Snapshot().Len(); n != 3 {
		t.Errorf("%d topics", n)
	}
}

func TestChangesOfTopics(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	p := start(t, files)
	made, err := p.create("t", 2, map[string]string{"retention.ms": "1"})
	must.Succeed(t, err)
	if err := p.grow("t", 2); !errors.Is(err, metastore.ErrInvalidPartitions) {
		t.Errorf("grown to what it has: %v", err)
	}
	if err := p.grow("none", 2); !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("unknown topic grown: %v", err)
	}
	must.Succeed(t, p.grow("t", 5))
	must.Succeed(t, p.set("t", "cleanup.policy", "compact"))
	if err := p.set("t", "cleanup.policy", "burn"); !errors.Is(err, metastore.ErrInvalidConfig) {
		t.Errorf("wrong value: %v", err)
	}
	refusal := errors.New("refused")
	refused := p.AlterConfigs(t.Context(), []metastore.Alteration{{Topic: "t", Change: func(map[string]string) error { return refusal }}}, false)
	if !errors.Is(refused[0].Err, refusal) {
		t.Errorf("refused by the caller: %v", refused[0].Err)
	}
	for _, q := range []*process{p, start(t, files)} {
		topic := q.topic(t, "t")
		if topic.ID != made.ID || topic.Partitions != 5 || !maps.Equal(topic.Overrides, map[string]string{"retention.ms": "1", "cleanup.policy": "compact"}) {
			t.Errorf("%+v", topic)
		}
		q.leadAll(t, topic)
	}
}

// Clients that know no topic ids compare leader epochs by the topic's name.
func TestNamesakeBeginsAboveTheEpochsOfTheDeletedTopic(t *testing.T) {
	p := start(t, vfs.NewMem(64<<20))
	before, err := p.create("t", 1, nil)
	must.Succeed(t, err)
	for range 5 {
		p.lead(t, before, 0)
	}
	highest := p.lead(t, before, 0)
	must.Succeed(t, p.remove("t"))
	if err := p.DeleteTopics(t.Context(), []uuid.UUID{before.ID})[0]; !errors.Is(err, metastore.ErrUnknownTopic) {
		t.Errorf("deleted twice: %v", err)
	}
	after, err := p.create("t", 1, nil)
	must.Succeed(t, err)
	if epoch := p.lead(t, after, 0); after.ID == before.ID || epoch <= highest {
		t.Errorf("epoch %d behind %d", epoch, highest)
	}
}

// A replaced controller confirms nothing, not even that a topic exists.
func TestReplacedControllerRefusesNothing(t *testing.T) {
	files := vfs.NewMem(64 << 20)
	first := start(t, files)
	_, err := first.create("t", 1, nil)
	must.Succeed(t, err)
	must.Succeed(t, start(t, files).remove("t"))
	if _, err := first.create("t", 1, nil); !errors.Is(err, assignment.ErrEnded) {
		t.Errorf("answered with %v", err)
	}
}

func TestAccessWaitsForAController(t *testing.T) {
	a := metastore.NewAccess()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := a.DeleteTopics(ctx, make([]uuid.UUID, 2)); !errors.Is(err[1], metastore.ErrNoController) {
		t.Errorf("without one: %v", err)
	}
	made := make(chan []metastore.Outcome, 1)
	go func() {
		made <- a.CreateTopics(context.Background(), []metastore.NewTopic{{Name: "t", Partitions: 1}}, false)
	}()
	p := start(t, vfs.NewMem(64<<20))
	a.Set(p.Store)
	if got := <-made; got[0].Err != nil || !slices.Equal(a.Problems(), p.Problems()) {
		t.Errorf("with one: %v", got[0].Err)
	}
}
