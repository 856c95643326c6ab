package coordinator_test

import (
	"context"
	"iter"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator"
	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
)

// partitionCounts is a snapshot of topics.
type partitionCounts map[string]int32

func idOfTopic(name string) uuid.UUID { return uuid.NewSHA1(uuid.Nil, []byte(name)) }

func (c *partitionCounts) Lookup(name string) (uuid.UUID, int32, bool) {
	count, found := (*c)[name]
	return idOfTopic(name), count, found
}

func (c *partitionCounts) Name(id uuid.UUID) (string, bool) {
	for name := range *c {
		if idOfTopic(name) == id {
			return name, true
		}
	}
	return "", false
}

func (c *partitionCounts) Names() iter.Seq[string] { return maps.Keys(*c) }

// withConsumers enables the consumer protocol, with these topics and no assignment interval.
func withConsumers(topics partitionCounts) (o coordinator.Options, disabled *atomic.Bool) {
	disabled = new(atomic.Bool)
	o.Features = func() coordinator.Features { return coordinator.Features{ConsumerGroups: !disabled.Load()} }
	o.Consumers.Topics = func() consumer.Topics { return &topics }
	o.Consumers.Settings = func(string) consumer.Settings { return consumer.Settings{SessionTimeout: 45 * time.Second} }
	return o, disabled
}

// reader is a member of the consumer protocol that takes each assignment at once.
type reader struct {
	group, id string
	regex     string // empty: it subscribes to the topic t
	epoch     int32
	owned     []consumer.TopicPartitions
}

func (r *reader) heartbeat() consumer.Heartbeat {
	h := consumer.Heartbeat{MemberID: r.id, Epoch: r.epoch, RebalanceTimeout: time.Hour, Owned: append([]consumer.TopicPartitions{}, r.owned...)}
	if r.regex == "" {
		h.Topics = []string{"t"}
	} else {
		h.Regex = &r.regex
	}
	return h
}

func (r *reader) beat(ctx context.Context, p *process) error {
	result, err := p.ConsumerHeartbeat(ctx, r.group, r.heartbeat())
	if err == nil {
		r.epoch, r.owned = result.Epoch, result.Assignment
	}
	return err
}

func (r *reader) leave(ctx context.Context, p *process) error {
	_, err := p.ConsumerHeartbeat(ctx, r.group, consumer.Heartbeat{MemberID: r.id, Epoch: consumer.LeaveEpoch})
	return err
}

func (r *reader) identity() group.Identity {
	return group.Identity{MemberID: r.id, Generation: r.epoch}
}

func (r *reader) partitions() (all []int32) {
	for _, t := range r.owned {
		all = append(all, t.Partitions...)
	}
	return all
}

// expect sends a heartbeat and checks the member's epoch and the number of its partitions.
func (r *reader) expect(t testing.TB, p *process, epoch int32, partitions int) {
	t.Helper()
	must.Succeed(t, r.beat(t.Context(), p))
	if r.epoch != epoch || len(r.partitions()) != partitions {
		t.Fatalf("%s has epoch %d and partitions %v, want %d and %d of them", r.id, r.epoch, r.partitions(), epoch, partitions)
	}
}

// classicReader makes a stable classic group whose one member has partition 0 of the topic t.
func classicReader(ctx context.Context, p *process, id string) (group.Identity, error) {
	joined, err := p.Join(ctx, id, joining(""))
	if err != nil {
		return group.Identity{}, err
	}
	who := group.Identity{MemberID: joined.MemberID, Generation: joined.Generation}
	t0 := []byte{0, 0, 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 1, 0, 0, 0, 0, 255, 255, 255, 255}
	_, err = p.Sync(ctx, id, group.SyncRequest{Identity: who, Assignments: []group.Assignment{{MemberID: who.MemberID, Data: t0}}})
	return who, err
}

// expectGroup checks the only group of a coordinator.
func expectGroup(t *testing.T, p *process, kind group.Type, state group.State, members int) {
	t.Helper()
	groups, _ := p.Summaries(10, 10)
	if len(groups) != 1 || groups[0].Type != kind || groups[0].State != state || groups[0].Members != members {
		t.Fatalf("groups are %+v, want one of type %v that is %v with %d members", groups, kind, state, members)
	}
}
