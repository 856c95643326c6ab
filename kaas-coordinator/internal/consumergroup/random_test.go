package consumergroup

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/pattern"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
)

// client is a consumer that keeps to the protocol. It consumes owned, and drops what its last
// assignment lacks only some time later.
type client struct {
	id       string
	instance *string
	classic  bool
	topics   []string
	regex    string
	epoch    int32
	assigned grants
	owned    grants
}

// run is a group under random requests, lost responses, refused appends and failovers.
type run struct {
	*rig
	random  *rand.Rand
	clients []*client
	ids     int
	epoch   int32
	calm    bool // no response is lost
}

// TestRandomRuns plays seeds. KAAS_SEED runs one.
func TestRandomRuns(t *testing.T) {
	testtier.Change(t)
	from, to := uint64(0), uint64(30)
	if testtier.Short() {
		to = 8
	}
	if seed, err := strconv.ParseUint(os.Getenv("KAAS_SEED"), 10, 64); err == nil {
		from, to = seed, seed+1
	}
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := &run{rig: newRig(t), random: rand.New(rand.NewPCG(seed, 848))}
			r.env.Settings.AssignmentInterval = time.Duration(seed%2) * time.Second
			for i := range 5 {
				r.clients = append(r.clients, r.newClient(i))
			}
			for range 200 {
				r.step()
				r.check()
			}
			r.settle()
		})
	}
}

func (r *run) newClient(place int) *client {
	r.ids++
	c := &client{id: fmt.Sprint("m", r.ids), classic: place == 0}
	if place%2 == 1 {
		c.instance = new(fmt.Sprint("instance", place))
	}
	r.resubscribe(c)
	return c
}

func (r *run) resubscribe(c *client) {
	c.topics = [][]string{{}, {"a"}, {"a"}, {"a", "b"}, {"b", "c"}}[r.random.IntN(5)]
	if !c.classic {
		c.regex = []string{"", "", "a|c", ".", "z"}[r.random.IntN(5)]
	}
}

func (r *run) step() {
	place := r.random.IntN(len(r.clients))
	c := r.clients[place]
	r.full = r.random.IntN(10) == 0
	switch n := r.random.IntN(100); {
	case n < 55:
		r.poll(c)
	case n < 70:
		c.owned = c.assigned
	case n < 76:
		r.resubscribe(c)
	case n < 80: // it leaves
		h := beat(c.id, consumer.LeaveEpoch)
		if h.InstanceID = c.instance; c.instance != nil {
			h.Epoch = consumer.StaticLeaveEpoch
		}
		_, _ = r.send(h)
		fallthrough
	case n < 82: // it crashes
		r.clients[place] = r.newClient(place)
	case n < 86:
		r.changeTopic()
	case n < 89:
		r.m = r.restored()
	default:
		r.wait(time.Duration(r.random.IntN(8000)) * time.Millisecond)
	}
}

// changeTopic grows, deletes or creates one. Classic members know topics by name only, and cannot
// tell a recreated one from its predecessor, so a, which keeps its id, is the one checked for them.
func (r *run) changeTopic() {
	name := string(rune('a' + r.random.IntN(3)))
	switch t, exists := r.topics.topics[name]; {
	case !exists:
		r.ids++
		r.setTopics(r.topics.with(name, byte(r.ids), 2))
	case name != "a" && r.random.IntN(2) == 0:
		r.setTopics(r.topics.with(name, 0, 0))
	default:
		r.setTopics(r.topics.with(name, t.ID[1], t.Partitions+1))
	}
}

// poll sends a client's next request.
func (r *run) poll(c *client) {
	epoch, assignment, err := r.request(c)
	switch {
	case errors.Is(err, consumer.ErrFencedEpoch), errors.Is(err, group.ErrUnknownMember), errors.Is(err, group.ErrIllegalGeneration):
		c.epoch, c.assigned, c.owned = 0, nil, nil
	case errors.Is(err, errFull), errors.Is(err, consumer.ErrUnreleasedInstance):
	case err != nil:
		r.t.Fatal(err)
	case !r.calm && r.random.IntN(8) == 0: // the response is lost
	case epoch < c.epoch:
		r.t.Fatalf("the epoch of %s fell from %d to %d", c.id, c.epoch, epoch)
	case assignment != nil:
		c.epoch, c.assigned = epoch, nil
		for _, t := range assignment {
			for _, index := range t.Partitions {
				c.assigned = append(c.assigned, grant{partition: partition{t.TopicID, index}})
			}
		}
		c.assigned = c.assigned.sorted()
		c.owned = slices.Concat(c.owned, c.assigned).sorted()
	}
	r.resolve(c.id, nil)
	for _, id := range r.m.Unconfirmed() {
		if _, exists := r.topics.Name(id); !exists {
			r.m.TopicsDeleted(r.env, []uuid.UUID{id})
			_ = r.finish(nil)
		}
	}
}

func (r *run) request(c *client) (int32, []consumer.TopicPartitions, error) {
	if !c.classic {
		h := matching(c.regex, join(c.id, c.topics...))
		h.Epoch, h.InstanceID, h.Owned, h.Assignor = c.epoch, c.instance, c.owned.byTopic(), nil
		result, err := r.send(h)
		return result.Epoch, result.Assignment, err
	}
	if c.epoch > 0 {
		rejoin, err := r.mustRejoin(c.id, c.epoch)
		if err != nil || (!rejoin && slices.Equal(c.topics, r.m.members.Rows[c.id].Topics)) {
			return c.epoch, nil, err
		}
	}
	return r.rejoin(c.id, c.topics, r.m.named(r.topics, c.owned))
}

// check holds after every step. A client that was removed without knowing is a zombie: its commits
// are fenced, and it does not count as an owner.
func (r *run) check() {
	r.checkLog()
	if r.m.Epoch() < r.epoch || r.m.header.AssignmentEpoch > r.m.Epoch() {
		r.t.Fatalf("epochs %+v after %d", r.m.header, r.epoch)
	}
	r.epoch = r.m.Epoch()
	owners := map[partition]string{}
	for _, c := range r.clients {
		if r.m.members.Rows[c.id] == nil {
			continue
		}
		for _, g := range c.owned {
			if c.classic && g.topic[0] != 'a' {
				continue
			}
			if other, taken := owners[g.partition]; taken {
				r.t.Fatalf("%s and %s own %v\n%s", other, c.id, g.partition, dump(r.m))
			}
			owners[g.partition] = c.id
		}
	}
}

// settle requires that every subscribed partition gets an owner once the faults end.
func (r *run) settle() {
	r.full, r.calm = false, true
	for range 20 {
		for _, c := range r.clients {
			r.poll(c)
			c.owned = c.assigned
		}
		r.wait(5 * time.Second)
	}
	r.check()
	owned, wanted := 0, 0
	for _, c := range r.clients {
		owned += len(c.owned)
	}
	for name, t := range r.topics.topics {
		if slices.ContainsFunc(r.clients, func(c *client) bool {
			matches, _ := pattern.WholeName(c.regex)
			return slices.Contains(c.topics, name) || matches(name)
		}) {
			wanted += int(t.Partitions)
		}
	}
	if r.m.State() != group.Stable || r.m.Size() != len(r.clients) || owned != wanted {
		r.t.Fatalf("%v with %d of %d partitions owned\n%s", r.m.State(), owned, wanted, dump(r.m))
	}
}
