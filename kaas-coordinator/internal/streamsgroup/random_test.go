package streamsgroup

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-coordinator/consumer"
	"github.com/kaas-rs/kaas/kaas-coordinator/group"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/must"
	"github.com/kaas-rs/kaas/kaas-coordinator/internal/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/streams"
)

// TestRandomSchedules checks both invariants after each event, and then that the group settles.
func TestRandomSchedules(t *testing.T) {
	seeds := uint64(40)
	if testtier.Long() {
		seeds = 600
	}
	for seed := range seeds {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { simulate(t, seed) }) {
			break
		}
	}
}

type simulation struct {
	*rig
	random  *rand.Rand
	clients []*client
	ids     int
}

func simulate(t *testing.T, seed uint64) {
	s := &simulation{rig: newRig(t, 4), random: rand.New(rand.NewPCG(seed, 1071)), clients: clientsOf(2 + int(seed%5))}
	s.env.Settings.Standbys = s.random.IntN(3)
	s.env.Settings.InitialDelay, s.env.Settings.AssignmentInterval = s.seconds(2), s.seconds(2)
	for _, c := range s.clients {
		if s.random.IntN(2) == 0 {
			c.instance = new(c.id)
		}
		s.restart(c)
	}
	s.beat(s.clients[0])
	for range 400 {
		s.full = s.random.IntN(15) == 0
		s.step(s.clients[s.random.IntN(len(s.clients))])
		s.checkInvariants()
	}
	s.converge()

	before := dump(s.m)
	s.env.Topics, s.written = s.history[s.random.IntN(len(s.history))], 0
	s.failover()
	for _, c := range s.clients {
		c.reported = false
		hasStatuses(t, s.beat(c))
		s.confirm()
	}
	equal(t, dump(s.m), before)
	equal(t, s.written, 0)
	s.append(s.m.Tombstones())
	equal(t, len(s.log), 0)
}

func (s *simulation) seconds(below int) time.Duration {
	return time.Duration(s.random.IntN(below)) * time.Second
}

func (s *simulation) restart(c *client) {
	c.reset()
	s.ids++
	c.id, c.process = fmt.Sprint("m", s.ids), fmt.Sprint("p", s.random.IntN(3))
	c.endpoint = &streams.Endpoint{Host: c.process}
}

func (s *simulation) step(c *client) {
	switch n := s.random.IntN(100); {
	case n < 52:
		s.heartbeat(c, n < 8)
	case n < 76:
		c.take()
	case n < 86:
		s.wait(s.seconds(8))
	case n < 90:
		if c.instance != nil && n < 89 {
			s.leave(c, consumer.StaticLeaveEpoch)
		} else if n > 86 { // otherwise it crashes
			s.leave(c, consumer.LeaveEpoch)
		}
		s.restart(c)
	case n < 93:
		s.env.Topics = s.history[max(len(s.history)-1-s.random.IntN(3), 0)]
		s.failover()
	case n < 94:
		s.confirm()
	case n < 95:
		s.env.Topics = s.latest()
	case n < 96: // the application is reset
		s.setTopics(0, "repartition", "changelog")
		s.setTopics(1+s.random.Int32N(6), "in")
	case n < 98:
		s.setTopics(s.random.Int32N(7), "in", "repartition", "changelog")
	case n < 99:
		s.env.Settings.Standbys = s.random.IntN(3)
	default:
		s.m.Evict(s.env, "small")
		s.finish(nil)
	}
}

func (s *simulation) heartbeat(c *client, lost bool) {
	if !c.reported {
		c.take() // the protocol cannot express a task that is granted and not yet running
	}
	h := c.heartbeat()
	if s.random.IntN(10) == 0 {
		h.TaskOffsets = []streams.TaskOffset{{Task: streams.Task{Subtopology: "1", Partition: s.random.Int32N(8)}, Offset: s.random.Int64N(9)}}
	}
	result, err := s.send(h)
	switch {
	case lost, errors.Is(err, errFull), errors.Is(err, consumer.ErrUnreleasedInstance):
		c.reported = false
	case errors.Is(err, group.ErrUnknownMember), errors.Is(err, consumer.ErrFencedEpoch):
		c.reset()
	default:
		must.Succeed(s.t, err)
		c.receive(result)
		s.checkEndpoints(c, result)
	}
	// No catalog has counts that disagree.
	if slices.ContainsFunc(result.Statuses, func(s streams.Status) bool { return s.Code == streams.IncorrectlyPartitionedTopics }) {
		s.t.Fatal(result.Statuses)
	}
}

// checkInvariants looks at what the clients run, and at what the group has stored.
func (s *simulation) checkInvariants() {
	type place struct {
		view, process string // no process: active anywhere
		task          streams.Task
	}
	holders := map[place]string{}
	claim := func(view, process, id string, list []streams.Tasks) {
		for _, task := range flatten(list) {
			at := place{view, process, task}
			if other := holders[at]; other != "" && other != id {
				s.t.Fatalf("%s and %s both have %v: %s", id, other, at, dump(s.m))
			}
			holders[at] = id
		}
	}
	check := func(view, process, id string, a streams.Assignment) {
		claim(view, "", id, a.Active)
		claim(view, process, id, slices.Concat(a.Active, a.Standby))
	}
	for _, c := range s.clients {
		if s.m.members.Rows[c.id] != nil { // the commits of the others are fenced
			check("running", c.process, c.id, c.running)
		}
	}
	for id, row := range s.m.members.Rows {
		check("stored", row.ProcessID, id, s.m.layout.assignment(slices.Concat(row.Assigned, row.Revoking)))
	}
}

func (s *simulation) converge() {
	const partitions = 5
	s.full = false
	s.setTopics(partitions, "in", "repartition", "changelog")
	for round := range 22 { // a session timeout for crashed members, and a rebalance
		for _, c := range s.clients {
			s.heartbeat(c, round < 14 && s.random.IntN(4) == 0)
			c.take()
			s.checkInvariants()
		}
		s.confirm()
		s.wait(5 * time.Second)
	}
	active, standbys, processes := 0, 0, map[string]bool{}
	for _, c := range s.clients {
		active, standbys, processes[c.process] = active+len(flatten(c.running.Active)), standbys+len(flatten(c.running.Standby)), true
	}
	equal(s.t, []any{s.m.State(), s.m.Size(), active, standbys},
		[]any{group.Stable, len(s.clients), 2 * partitions, partitions * min(s.env.Settings.Standbys, len(processes)-1)})
}
