package streamsgroup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// catalog is a snapshot of topics.
type catalog struct {
	consumer.Topics // only Lookup is used
	topics          map[string]groupstate.Topic
}

func (c *catalog) Lookup(name string) (uuid.UUID, int32, bool) {
	t, found := c.topics[name]
	return t.ID, t.Partitions, found
}

// counting has the stateless subtopology 0, which merges two sources, and the stateful 1.
func counting() *streams.Topology {
	return &streams.Topology{Subtopologies: []streams.Subtopology{
		{ID: "1", RepartitionSources: []streams.InternalTopic{{Name: "repartition"}}, Changelogs: []streams.InternalTopic{{Name: "changelog"}}},
		{ID: "0", SourceTopics: []string{"in", "small"}, RepartitionSinks: []string{"repartition"}},
	}}
}

var errFull = errors.New("the volume is full")

// rig drives a machine as the coordinator does, over a log that keeps the last value of each key.
type rig struct {
	t       testing.TB
	m       *Machine
	env     Env
	history []*catalog
	log     map[slot.Key][]byte
	written int  // records
	full    bool // appends are refused
}

// newRig has the topics of counting, for twice so many tasks.
func newRig(t testing.TB, partitions int32) *rig {
	r := &rig{t: t, m: New("g"), log: map[slot.Key][]byte{}, history: []*catalog{{topics: map[string]groupstate.Topic{}}}}
	r.env = Env{Now: time.Unix(1e9, 0), Wall: time.Unix(1e9, 0), MaxSize: 10_000, Settings: streams.Settings{SessionTimeout: 45 * time.Second}}
	r.setTopics(1, "small")
	r.setTopics(partitions, "in", "repartition", "changelog")
	return r
}

// setTopics publishes a catalog. A lower count creates a topic again, and 0 deletes it.
func (r *rig) setTopics(partitions int32, names ...string) {
	next := &catalog{topics: maps.Clone(r.latest().topics)}
	for _, name := range names {
		t, found := next.topics[name]
		if !found || partitions < t.Partitions {
			t.ID = uuid.NewSHA1(uuid.Nil, fmt.Append(nil, name, len(r.history)))
		}
		next.topics[name] = groupstate.Topic{ID: t.ID, Partitions: partitions}
		if partitions == 0 {
			delete(next.topics, name)
		}
	}
	r.history, r.env.Topics = append(r.history, next), next
}

func (r *rig) latest() *catalog { return r.history[len(r.history)-1] }

// confirm answers the group's question about deleted topics.
func (r *rig) confirm() {
	ids := r.m.Unconfirmed()
	for _, t := range r.latest().topics {
		ids = slices.DeleteFunc(ids, func(id uuid.UUID) bool { return id == t.ID })
	}
	r.m.TopicsDeleted(ids)
}

func (r *rig) finish(err error) error {
	var records []slot.Record
	if err == nil {
		records, err = r.m.Changes()
	}
	if r.full && len(records) > 0 {
		err = errFull
	}
	if err != nil {
		if r.m.Rollback(); len(r.log) == 0 {
			r.m = New("g")
		}
		return err
	}
	r.append(records)
	r.m.Commit()
	return nil
}

func (r *rig) append(records []slot.Record) {
	r.written += len(records)
	for _, record := range records {
		switch {
		case record.Value != nil:
			r.log[record.Key] = record.Value
		case r.log[record.Key] == nil:
			r.t.Fatalf("tombstone for %v, which is not stored", record.Key)
		default:
			delete(r.log, record.Key)
		}
	}
}

func (r *rig) send(h streams.Heartbeat) (streams.HeartbeatResult, error) {
	request, err := Prepare("g", h)
	if err != nil {
		return streams.HeartbeatResult{}, err
	}
	result, err := r.m.Heartbeat(r.env, request)
	return result, r.finish(err)
}

func (r *rig) wait(d time.Duration) {
	r.env.Now = r.env.Now.Add(d)
	if due := r.m.Deadline(); !due.IsZero() && !due.After(r.env.Now) {
		r.m.Expire(r.env)
		r.finish(nil)
	}
}

// stored replays the log in a random order of keys, as trimming may leave it.
func (r *rig) stored() *Stored {
	var stored Stored
	for key, value := range r.log {
		must.Succeed(r.t, stored.Apply(slot.Record{Key: key, Value: value}))
	}
	return &stored
}

// failover requires the replay of the log to equal the memory, and continues with it.
func (r *rig) failover() {
	r.t.Helper()
	stored := r.stored()
	must.Succeed(r.t, stored.Check())
	next := Restore("g", stored, r.env)
	equal(r.t, dump(next), dump(r.m))
	r.m = next
}

// dump shows all that must survive a failover.
func dump(m *Machine) string {
	all := []any{m.header, m.layout.declared, m.plan, m.topics.Rows, m.targetLost, fmt.Sprint(m.active, m.local, m.processes, m.instances)}
	for _, id := range m.members.Names() {
		row := m.members.Rows[id]
		all = append(all, id, row.profile, row.progress, row.target)
	}
	text, _ := json.Marshal(all)
	return string(text)
}

// client is a stream thread. Like the Java client, it reports tasks only after a change or an
// error.
type client struct {
	id, process   string
	instance      *string
	endpoint      *streams.Endpoint
	epoch         int32
	endpointEpoch int32
	endpoints     []streams.EndpointPartitions
	running       streams.Assignment
	next          *streams.Assignment // what it has yet to take
	reported      bool
}

func (c *client) heartbeat() streams.Heartbeat {
	h := streams.Heartbeat{MemberID: c.id, InstanceID: c.instance, Epoch: c.epoch, EndpointEpoch: c.endpointEpoch, RebalanceTimeout: unchanged}
	if c.epoch == 0 {
		h.Topology, h.ProcessID, h.Endpoint, h.RebalanceTimeout = counting(), &c.process, c.endpoint, 30*time.Second
	}
	if none := []streams.Tasks{}; !c.reported {
		h.Active, h.Standby, h.Warmup = append(none, c.running.Active...), append(none, c.running.Standby...), none
	}
	return h
}

func (c *client) receive(result streams.HeartbeatResult) {
	c.epoch, c.endpointEpoch, c.next, c.reported = result.Epoch, result.EndpointEpoch, cmp.Or(result.Assignment, c.next), true
	if result.Endpoints != nil {
		c.endpoints = result.Endpoints
	}
}

func (c *client) take() {
	if c.next != nil {
		c.running, c.next, c.reported = *c.next, nil, false
	}
}

func (c *client) reset() {
	c.epoch, c.running, c.next, c.reported = 0, streams.Assignment{}, nil, false
}

func (r *rig) beat(c *client) streams.HeartbeatResult {
	result, err := r.send(c.heartbeat())
	must.Succeed(r.t, err)
	c.receive(result)
	c.take()
	return result
}

func (r *rig) leave(c *client, epoch int32) error {
	c.reset()
	_, err := r.send(streams.Heartbeat{MemberID: c.id, InstanceID: c.instance, Epoch: epoch})
	return err
}

// settle returns after how many rounds of heartbeats the group is stable.
func (r *rig) settle(clients ...*client) int {
	r.t.Helper()
	for round := 1; round < 10; round++ {
		for _, c := range clients {
			r.beat(c)
		}
		if r.m.State() == group.Stable {
			return round
		}
	}
	r.t.Fatalf("the group does not settle: %s", dump(r.m))
	return 0
}

// clientsOf returns members in processes of their own.
func clientsOf(count int) (all []*client) {
	for i := range count {
		all = append(all, &client{id: fmt.Sprint("m", i), process: fmt.Sprint("p", i)})
	}
	return all
}

func flatten(list []streams.Tasks) (all []streams.Task) {
	for _, tasks := range list {
		for _, partition := range tasks.Partitions {
			all = append(all, streams.Task{Subtopology: tasks.Subtopology, Partition: partition})
		}
	}
	return all
}

func hasStatuses(t testing.TB, result streams.HeartbeatResult, want ...streams.StatusCode) {
	t.Helper()
	if !slices.EqualFunc(result.Statuses, want, func(s streams.Status, code streams.StatusCode) bool { return s.Code == code }) {
		t.Fatalf("statuses are %v, want %v", result.Statuses, want)
	}
}

func wants(t testing.TB, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// equal compares printed values.
func equal(t testing.TB, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("got\n%v\nwant\n%v", got, want)
	}
}
