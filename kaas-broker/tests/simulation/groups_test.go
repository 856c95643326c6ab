package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

const (
	groupSize = 3
	// shortTimeout lets sessions end within a schedule. It is a group setting, and until that arrives
	// the broker's longer timeout only makes leases cautious.
	shortTimeout = 5 * time.Second
)

// group is a consumer group with groupSize places. In each place one member follows another.
type group struct {
	run     *run
	id      string
	timeout time.Duration // of sessions and of rebalances
	classic int           // the percentage of members that use the classic protocol
	churns  func() bool   // whether members still come, go and misbehave

	owners      *owners
	offsets     *groupOffsets
	assignments atomic.Int64
}

func newGroup(r *run, id string, classic int, churns func() bool) *group {
	return &group{
		run: r, id: id, timeout: shortTimeout, classic: classic, churns: churns,
		owners:  &owners{t: r.t, group: id, members: map[string]membership{}},
		offsets: &groupOffsets{t: r.t, group: id, outcomes: map[int64]int16{}},
	}
}

// changingGroups returns groups whose members come and go until the context ends, and then stay.
// Two also have classic members, and so migrate between the protocols.
func changingGroups(working context.Context, r *run) []*group {
	churns := func() bool { return working.Err() == nil }
	return []*group{newGroup(r, "modern", 0, churns), newGroup(r, "mixed", 40, churns), newGroup(r, "migrating", 70, churns)}
}

// newFixedGroup returns a group whose members and topics never change.
func newFixedGroup(r *run) *group {
	g := newGroup(r, "fixed", 0, func() bool { return false })
	g.timeout, g.owners.fixed = sessionTimeout, groupSize
	return g
}

// start starts the members. They have left when stop returns.
func (g *group) start(random *rand.Rand) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var places sync.WaitGroup
	for place := range groupSize {
		own := rand.New(rand.NewPCG(random.Uint64(), random.Uint64()))
		places.Go(func() { g.occupy(ctx, place, own) })
	}
	return func() {
		g.owners.release()
		cancel()
		places.Wait()
	}
}

// occupy runs the members of one place.
func (g *group) occupy(ctx context.Context, place int, random *rand.Rand) {
	for ctx.Err() == nil {
		m := &member{
			group: g, name: fmt.Sprintf("%s/%d.%04x", g.id, place, random.Uint32()>>16), conn: g.run.connect(g.id, random), random: random,
			membership: membership{subscription: subscription{names: []string{steady}}},
		}
		protocol := g.protocolOf(m, place)
		end := time.Now().Add(randomDuration(random, time.Second, 10*time.Second))
		for ctx.Err() == nil && (time.Now().Before(end) || !g.churns()) {
			time.Sleep(protocol.step())
			if m.misbehaves(80) {
				m.notef("stalls")
				time.Sleep(randomDuration(random, g.timeout/2, 2*g.timeout))
			}
			m.work()
		}
		m.end(protocol)
		time.Sleep(randomDuration(random, 0, time.Second))
	}
}

// protocolOf chooses what kind of member m is. Those of the first place are static.
func (g *group) protocolOf(m *member, place int) rebalancer {
	if place == 0 {
		m.instance = new("static")
	}
	if m.random.IntN(100) < g.classic {
		m.name += "-classic"
		// A static member's successor would not ask for the rebalance that follows a cooperative
		// revocation.
		return &classic{member: m, eager: m.instance != nil || m.random.IntN(4) == 0}
	}
	m.id = m.name
	c := &consumer{member: m}
	switch {
	case g.owners.fixed == 0:
		m.subscription = randomSubscription(m.random)
		c.assignor = []*string{nil, new("uniform"), new("range")}[m.random.IntN(3)]
	case place == 1:
		m.subscription = subscription{regex: "stead."}
	}
	return c
}

// randomSubscription also covers the topics that are created, grown, deleted and created again.
func randomSubscription(random *rand.Rand) subscription {
	all := []subscription{
		{names: []string{steady}},
		{names: []string{steady, "changing-0"}},
		{names: []string{steady}, regex: "changing-.*"},
		{regex: `steady|changing-\d+`},
		{regex: "changing-.*"},
	}
	return all[random.IntN(len(all))]
}

// judge waits until every subscribed partition has exactly one owner, and compares the offsets.
func (g *group) judge() {
	since := time.Now()
	g.run.await("the rebalance of "+g.id, func(ctx context.Context) {
		for wrong := g.unsettled(since); wrong != ""; wrong = g.unsettled(since) {
			if ctx.Err() != nil {
				g.run.t.Errorf("%s: %s", g.id, wrong)
				return
			}
			time.Sleep(backoff)
		}
	}, func() {})
	g.judgeOffsets()
}

func (g *group) judgeOffsets() {
	conn := g.run.connect(g.id, rand.New(rand.NewPCG(g.run.seed, 100+judge)))
	defer conn.close()
	g.run.await("fetching the offsets of "+g.id, func(ctx context.Context) {
		for ctx.Err() == nil && !g.offsets.compare(conn) {
			time.Sleep(backoff)
		}
	}, func() {})
}

func (g *group) unsettled(since time.Time) string {
	a, err := g.run.cluster.Assignment()
	if err != nil {
		return err.Error()
	}
	topics := map[topicPartition]string{}
	for _, topic := range a.Topics() {
		for index := range topic.Partitions {
			if topic.State == assignment.Live {
				topics[topicPartition{topic.ID, int32(index)}] = topic.Name
			}
		}
	}
	return g.owners.unsettled(groupSize, since, topics)
}

// groups are the consumer groups of a run.
type groups struct {
	run   *run
	all   []*group
	stops []func()
}

func startGroups(r *run, all ...*group) *groups {
	gs := &groups{run: r, all: all}
	random := rand.New(rand.NewPCG(r.seed, 100+groupMembers))
	for _, g := range gs.all {
		gs.stops = append(gs.stops, g.start(random))
	}
	return gs
}

// configure gives the groups their session timeouts.
func (gs *groups) configure() {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	for _, g := range gs.all {
		if g.timeout != sessionTimeout {
			request.Resources = append(request.Resources, kmsg.IncrementalAlterConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: g.id,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
					{Name: "consumer.session.timeout.ms", Value: new(strconv.FormatInt(g.timeout.Milliseconds(), 10))},
				},
			})
		}
	}
	client := gs.run.client(groupMembers)
	defer client.Close()
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(backoff) {
		response, err := request.RequestWith(context.Background(), client)
		for i := 0; err == nil && i < len(response.Resources); i++ {
			err = kerr.ErrorForCode(response.Resources[i].ErrorCode)
		}
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			gs.run.t.Errorf("set the session timeouts of the groups: %v", err)
			return
		}
	}
}

// judge also ends the members.
func (gs *groups) judge() (counts groupCounts) {
	var work sync.WaitGroup
	for i, g := range gs.all {
		work.Go(func() {
			g.judge()
			gs.stops[i]()
		})
	}
	work.Wait()
	for _, g := range gs.all {
		counts.assignments += g.assignments.Load()
		counts.commits += g.offsets.commits
		counts.zombies += g.offsets.refusals
		counts.stayed = counts.stayed || g.owners.stayed
	}
	counts.conversions = gs.run.cluster.conversions.Load()
	return counts
}

// groupCounts show how much the groups have done.
type groupCounts struct {
	assignments, conversions int64
	commits, zombies         int
	stayed                   bool // the fixed group was held to its epoch until the end
}

func (c groupCounts) String() string {
	return fmt.Sprintf("%d assignments, %d conversions of groups, %d commits of members and %d of zombies, fixed group judged: %t",
		c.assignments, c.conversions, c.commits, c.zombies, c.stayed)
}
