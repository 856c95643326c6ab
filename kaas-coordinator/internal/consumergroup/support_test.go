package consumergroup

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/groupstate"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

// catalog is a snapshot of topics. An id starts with the topic's one-letter name.
type catalog struct{ topics map[string]groupstate.Topic }

// with returns a catalog in which a topic has so many partitions; 0 deletes it.
func (c *catalog) with(name string, incarnation byte, partitions int32) *catalog {
	next := &catalog{topics: map[string]groupstate.Topic{name: {ID: uuid.UUID{name[0], incarnation}, Partitions: partitions}}}
	for other, t := range c.topics {
		if other != name {
			next.topics[other] = t
		}
	}
	if partitions == 0 {
		delete(next.topics, name)
	}
	return next
}

func (c *catalog) Lookup(name string) (uuid.UUID, int32, bool) {
	t, found := c.topics[name]
	return t.ID, t.Partitions, found
}

func (c *catalog) Name(id uuid.UUID) (string, bool) {
	name := string(id[:1])
	return name, c.topics[name].ID == id
}

func (c *catalog) Names() iter.Seq[string] { return maps.Keys(c.topics) }

var errFull = errors.New("the volume is full")

// rig drives a machine as the coordinator does, over a log that keeps the last value of each key.
type rig struct {
	t       testing.TB
	m       *Machine
	config  Config
	env     Env
	topics  *catalog
	log     map[slot.Key][]byte
	written []slot.Record // by the last event
	full    bool          // appends are refused
}

// newRig has the topics a, with four partitions, and b, with two.
func newRig(t testing.TB) *rig {
	r := &rig{t: t, log: map[slot.Key][]byte{}}
	r.config = Config{MaxClassicSize: 100, Config: consumer.Config{
		MaxSize: 10_000, Assignors: []string{"uniform", "range"}, RegexRefreshInterval: time.Hour, DisableDowngrade: true,
	}}
	r.env = Env{Now: time.Unix(1e9, 0), Wall: time.Unix(1e9, 0), Settings: consumer.Settings{SessionTimeout: 45 * time.Second}}
	r.setTopics(new(catalog).with("a", 1, 4).with("b", 1, 2))
	r.m = New("g", r.config)
	return r
}

func (r *rig) setTopics(c *catalog) { r.topics, r.env.Topics = c, c }

// finish ends an event.
func (r *rig) finish(err error) error {
	r.t.Helper()
	r.written = nil
	records, encodeErr := r.m.Changes()
	must.Succeed(r.t, encodeErr)
	if err == nil && r.full && len(records) > 0 {
		err = errFull
	}
	if err != nil {
		r.m.Rollback()
		if len(r.log) == 0 {
			r.m = New("g", r.config) // a group that was never stored is not kept
		}
		return err
	}
	r.append(records)
	r.m.Commit()
	return nil
}

func (r *rig) append(records []slot.Record) {
	r.t.Helper()
	r.written = records
	for _, record := range records {
		if record.Value != nil {
			r.log[record.Key] = record.Value
			continue
		}
		if r.log[record.Key] == nil {
			r.t.Fatalf("tombstone for %v, which is not stored", record.Key)
		}
		delete(r.log, record.Key)
	}
}

// restored replays the log in a random order of keys, as trimming may leave it.
func (r *rig) restored() *Machine {
	r.t.Helper()
	if len(r.log) == 0 {
		return New("g", r.config)
	}
	var stored Stored
	for key, value := range r.log {
		must.Succeed(r.t, stored.Apply(slot.Record{Key: key, Value: value}))
	}
	must.Succeed(r.t, stored.Check())
	return Restore("g", r.config, &stored, r.env)
}

// checkLog requires the memory to equal the replay of the log, indexes included.
func (r *rig) checkLog() {
	r.t.Helper()
	again := r.restored()
	if got, want := dump(r.m), dump(again); got != want {
		r.t.Fatalf("memory:\n%s\nlog:\n%s", got, want)
	}
	if !reflect.DeepEqual(r.m.index, again.index) {
		r.t.Fatalf("index is\n%+v\nbut the log gives\n%+v", r.m.index, again.index)
	}
}

func dump(m *Machine) string {
	text := fmt.Sprintln(m.header)
	for _, id := range m.members.Names() {
		row := m.members.Rows[id]
		text += fmt.Sprintln(id, row.digest[:4], textOf(row.InstanceID), row.Assignor, row.Classic, row.RebalanceTimeout,
			row.State, row.Epoch, row.PreviousEpoch, row.Assigned, row.Revoking, row.RevokingTopics, grantsOf(row.target, 0))
	}
	for _, name := range m.topics.Names() {
		text += fmt.Sprintln(name, m.topics.Rows[name].ID[1], m.topics.Rows[name].Partitions)
	}
	for _, pattern := range m.matches.Names() {
		text += fmt.Sprintln(pattern, m.matches.Rows[pattern].Topics)
	}
	return text
}

func (r *rig) send(h consumer.Heartbeat) (consumer.HeartbeatResult, error) {
	r.t.Helper()
	request, err := Prepare("g", h, r.config)
	if err != nil {
		return consumer.HeartbeatResult{}, err
	}
	result, err := r.m.Heartbeat(r.env, &request)
	return result, r.finish(err)
}

// expect sends a heartbeat and compares the result with a text such as "3 a0 a1", or "3 unchanged".
func (r *rig) expect(h consumer.Heartbeat, want string) {
	r.t.Helper()
	result, err := r.send(h)
	must.Succeed(r.t, err)
	if got := strings.TrimSpace(fmt.Sprint(result.Epoch, " ", format(result.Assignment))); got != want {
		r.t.Fatalf("%s at epoch %d got %q, want %q", h.MemberID, h.Epoch, got, want)
	}
	r.checkLog()
}

// refuses sends a heartbeat that must fail and change nothing.
func (r *rig) refuses(h consumer.Heartbeat, want error) {
	r.t.Helper()
	_, err := r.send(h)
	wants(r.t, err, want)
	r.checkLog()
}

// resolve runs the resolution that is due for a member, and reports whether there was one.
func (r *rig) resolve(memberID string, principal consumer.Principal) bool {
	resolution := r.m.DueResolution(r.env, memberID, principal)
	if resolution == nil {
		return false
	}
	must.Succeed(r.t, resolution.Run(r.t.Context(), make(chan struct{}, 1)))
	if r.finish(r.m.Resolved(r.env, resolution)) != nil {
		r.m.Unresolve(resolution)
	}
	return true
}

// wait lets time pass. Like the coordinator's timer, it calls Expire only when that is due.
func (r *rig) wait(d time.Duration) {
	r.env.Now = r.env.Now.Add(d)
	if due := r.m.Deadline(); !due.IsZero() && !due.After(r.env.Now) {
		r.m.Expire(r.env)
		_ = r.finish(nil)
	}
}

func (r *rig) expectMembers(ids ...string) {
	r.t.Helper()
	if got := r.m.members.Names(); !slices.Equal(got, ids) {
		r.t.Fatalf("members are %q, want %q", got, ids)
	}
}

func join(id string, topics ...string) consumer.Heartbeat {
	return consumer.Heartbeat{
		MemberID: id, RebalanceTimeout: 30 * time.Second, Topics: append([]string{}, topics...), Owned: []consumer.TopicPartitions{},
		Assignor: new("range"), // its results do not depend on earlier ones
	}
}

func beat(id string, epoch int32) consumer.Heartbeat {
	return consumer.Heartbeat{MemberID: id, Epoch: epoch, RebalanceTimeout: unchanged}
}

// owning is a heartbeat that names partitions such as "a0 b1".
func owning(id string, epoch int32, partitions string) consumer.Heartbeat {
	h := beat(id, epoch)
	h.Owned = parse(partitions)
	return h
}

func static(instance string, h consumer.Heartbeat) consumer.Heartbeat {
	h.InstanceID = &instance
	return h
}

func matching(regex string, h consumer.Heartbeat) consumer.Heartbeat {
	h.Regex = &regex
	return h
}

func parse(partitions string) []consumer.TopicPartitions {
	topics := []consumer.TopicPartitions{}
	for _, p := range strings.Fields(partitions) {
		topics = append(topics, consumer.TopicPartitions{TopicID: uuid.UUID{p[0], 1}, Topic: p[:1], Partitions: []int32{int32(p[1] - '0')}})
	}
	return topics
}

// format marks the partitions of a recreated topic with a prime.
func format(topics []consumer.TopicPartitions) string {
	if topics == nil {
		return "unchanged"
	}
	var words []string
	for _, t := range topics {
		for _, index := range t.Partitions {
			words = append(words, fmt.Sprintf("%c%d%s", t.TopicID[0], index, strings.Repeat("'", int(t.TopicID[1])-1)))
		}
	}
	return strings.Join(words, " ")
}

func wants(t testing.TB, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}
