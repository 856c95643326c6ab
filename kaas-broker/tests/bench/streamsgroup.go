package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/streamsmember"
)

const (
	streamsGroupID       = "streams"
	streamsMembers       = 100
	streamsThreads       = 4 // members of one process
	streamsTasks         = 1000
	streamsSubtopologies = 10
)

// streamsGroup plays the members of a stateful application, each on a connection of its own.
type streamsGroup struct {
	random        *rand.Rand
	members       streamsmember.Members
	wires         map[*streamsmember.Member]*wire
	epoch         int32 // at which the group last settled
	joins, leaves rebalances
}

// rebalances has the duration of each, and its rounds of heartbeats.
type rebalances struct {
	times  []time.Duration
	rounds []int
}

func (r rebalances) medianRounds() float64 {
	return float64(slices.Sorted(slices.Values(r.rounds))[len(r.rounds)/2])
}

func (g *streamsGroup) start(ctx context.Context, s *server) error {
	g.random, g.wires = rand.New(rand.NewPCG(1071, 0)), map[*streamsmember.Member]*wire{}
	topology := &streamsmember.Topology{}
	for i := range streamsSubtopologies {
		source, changelog := fmt.Sprint("source-", i), fmt.Sprint("changelog-", i)
		for _, topic := range []string{source, changelog} {
			if err := s.createTopic(ctx, topic, streamsTasks/streamsSubtopologies); err != nil {
				return err
			}
		}
		topology.Subtopologies = append(topology.Subtopologies, streamsmember.Stateful(source, changelog).Subtopologies...)
		topology.Subtopologies[i].SubtopologyID = strconv.Itoa(i)
	}
	for i := range streamsMembers {
		w, err := dial(s.address)
		if err != nil {
			return err
		}
		m := &streamsmember.Member{Group: streamsGroupID, ID: g.newID(), Process: strconv.Itoa(i / streamsThreads), Topology: topology}
		g.members, g.wires[m] = append(g.members, m), w
	}
	return g.settle(ctx, &g.joins, func() error {
		return s.await(ctx, func(w *wire) error {
			return errors.Join(w.findCoordinator(streamsGroupID), g.members[0].Heartbeat(w.ask))
		})
	})
}

func (g *streamsGroup) newID() string { return fmt.Sprintf("%016x", g.random.Uint64()) }

func (g *streamsGroup) close() {
	for _, w := range g.wires {
		w.close()
	}
}

// replace lets a random member leave, and a new one join its process.
func (g *streamsGroup) replace(ctx context.Context) error {
	i := g.random.IntN(len(g.members))
	m := g.members[i]
	g.members = slices.Delete(g.members, i, i+1)
	if err := g.settle(ctx, &g.leaves, func() error { return m.Leave(g.wires[m].ask) }); err != nil {
		return err
	}
	m.ID, g.members = g.newID(), append(g.members, m)
	return g.settle(ctx, &g.joins, func() error { return m.Heartbeat(g.wires[m].ask) })
}

// settle makes a change, and sends rounds until the group has settled. Its checks are not timed.
func (g *streamsGroup) settle(ctx context.Context, results *rebalances, change func() error) error {
	var took time.Duration
	for rounds, step := 0, change; took < settleTimeout; rounds, step = rounds+1, g.round {
		began := time.Now()
		err := step()
		took += time.Since(began)
		if err := errors.Join(err, g.members.Check(), ctx.Err()); err != nil {
			return err
		}
		if g.settled() {
			g.epoch = g.members[0].Epoch
			results.times, results.rounds = append(results.times, took), append(results.rounds, rounds)
			return nil
		}
	}
	return fmt.Errorf("the group has not settled in %v", settleTimeout)
}

// settled reports whether all members have one new epoch, and together every task and standby.
func (g *streamsGroup) settled() bool {
	epoch := g.members[0].Epoch
	if epoch <= g.epoch || slices.ContainsFunc(g.members, func(m *streamsmember.Member) bool { return m.Epoch != epoch }) {
		return false
	}
	active, standby := g.members.Tasks()
	return active == streamsTasks && standby == streamsTasks
}

// round sends all members' heartbeats at once. Each acknowledges a new assignment immediately.
func (g *streamsGroup) round() error {
	errs := make([]error, len(g.members))
	var running sync.WaitGroup
	for i, m := range g.members {
		running.Go(func() {
			errs[i] = m.Heartbeat(g.wires[m].ask)
			for errs[i] == nil && !m.Acknowledged {
				errs[i] = m.Heartbeat(g.wires[m].ask)
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}
