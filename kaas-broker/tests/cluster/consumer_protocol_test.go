package cluster

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// These tests mostly wait for timeouts, so they run in parallel.

// One member of each library, and a transactional Java application in a second group, work through
// failures of brokers and of members.
func TestConsumerProtocolOutlivesBrokers(t *testing.T) {
	if !testtier.Race() { // the cluster-race suite runs it in every tier
		testtier.Change(t)
	}
	t.Parallel()
	g := newMixedGroup(t, "orders")
	defer g.stopProducers()
	g.addTopic("orders")
	for _, l := range libraries() {
		g.join(member{name: string(l), library: l})
	}
	copier := g.faultRun.startJavaCopier("orders", "copies")
	for range harness.Rounds(1, 10) {
		faults := g.faults(copier)
		g.faultRun.random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
		for _, f := range chosen(faults) {
			g.history.write("note test", f.name)
			g.faultRun.strike(f)
		}
	}
	g.finish()
	copier.judge()
}

func (g *mixedGroup) faults(copier *javaCopier) []fault {
	l, c := g.faultRun, g.faultRun.cluster
	faults := []fault{
		{name: "kill -9 of the coordinator", happen: g.withoutRebalance(func() {
			victim := g.coordinator(groupKey, g.name)
			victim.Kill(l.t)
			g.settle()
			time.Sleep(memberSession) // a member whose heartbeats fail would expire by now
			victim.Resume(l.t)
		})},
		{name: "kill -9 of all brokers", happen: g.withoutRebalance(func() {
			for _, b := range c.Brokers {
				b.Kill(l.t)
			}
			c.Resume(l.t)
		})},
		{name: "rolling restart", planned: true, happen: g.withoutRebalance(func() { c.Restart(l.t) })},
		{name: "the coordinator is frozen", happen: func() {
			g.isolating(func() { l.freeze(g.coordinator(groupKey, g.name)) }, string(java), string(librdkafka), string(franz))
		}},
		{name: "kill -9 of the coordinator during rebalances", happen: g.killDuringRebalances},
		{name: "the librdkafka member is frozen", happen: func() { g.freezeMember(string(librdkafka)) }},
	}
	if !testtier.Soaking() {
		return faults
	}
	return append(faults,
		fault{name: "kill -9 of the controller", happen: g.withoutRebalance(func() { l.kill(c.Controller(l.t)) })},
		fault{name: "kill -9 of a transaction coordinator", happen: g.withoutRebalance(func() { l.kill(g.coordinator(transactionKey, copier.to+"-0")) })},
		fault{name: "kill -9 of the transactional application", happen: copier.restart},
		fault{name: "the Java member is frozen", happen: func() { g.freezeMember(string(java)) }},
		fault{name: "kill -9 of the Java member", happen: func() { g.killMember(string(java)) }},
		fault{name: "kill -9 of the librdkafka member", happen: func() { g.killMember(string(librdkafka)) }},
	)
}

// withoutRebalance returns a fault during which no callback runs and no epoch or member ID changes.
func (g *mixedGroup) withoutRebalance(happen func()) func() {
	return func() {
		before := g.settle()
		g.history.write("steady test")
		happen()
		g.faultRun.settle()
		if after := g.settle(); !reflect.DeepEqual(before, after) {
			g.faultRun.t.Errorf("the group was\n%+v\nand is\n%+v", before, after)
		}
		g.history.write("unsteady test")
	}
}

// isolating runs a fault that may cost these members their sessions.
func (g *mixedGroup) isolating(happen func(), names ...string) {
	g.settle()
	for _, name := range names {
		g.history.write("isolated", name)
	}
	happen()
	g.settle()
	for _, name := range names {
		g.history.write("connected", name)
	}
}

// killDuringRebalances kills the coordinator while partitions move to a new member, and again while
// they move back.
func (g *mixedGroup) killDuringRebalances() {
	l := g.faultRun
	visitor := member{name: "visitor", library: libraries()[l.random.IntN(len(libraries()))]}
	for _, change := range []func(){func() { g.join(visitor) }, func() { g.leave(visitor.name) }} {
		before, victim := g.settle(), g.coordinator(groupKey, g.name)
		change()
		g.retry(func() error {
			described, err := l.describeConsumerGroup(g.name)
			if err == nil && described.Epoch == before.epoch {
				err = errors.New("the group epoch has not risen")
			}
			return err
		})
		time.Sleep(time.Duration(l.random.Int64N(int64(2 * consumerHeartbeat))))
		victim.Kill(l.t)
		victim.Resume(l.t)
		l.settle()
	}
	g.settle()
}

// freezeMember stops a member's process until the others own its partitions. It then goes on with
// the records that it has buffered.
func (g *mixedGroup) freezeMember(name string) {
	g.isolating(func() {
		process := g.members[name].process
		process.Freeze()
		defer process.Thaw()
		g.await(func(j *judge) error {
			for p, h := range j.partitions {
				if h.owner == name || h.owner == "" {
					return fmt.Errorf("%v has not been taken over from %s", p, name)
				}
			}
			return nil
		})
	}, name)
}

// killMember kills a member's process, and starts another after the session has expired.
func (g *mixedGroup) killMember(name string) {
	m := *g.members[name]
	m.process.Kill()
	g.history.write("killed", name)
	delete(g.members, name)
	g.settle()
	g.join(m)
	g.settle()
}

// The key types of FindCoordinator.
const (
	groupKey       int8 = 0
	transactionKey int8 = 1
)

func (g *mixedGroup) coordinator(keyType int8, key string) *harness.Broker {
	g.faultRun.t.Helper()
	client := g.faultRun.newClient()
	defer client.Close()
	var node int32
	g.retry(func() error {
		request := kmsg.NewPtrFindCoordinatorRequest()
		request.CoordinatorType, request.CoordinatorKeys = keyType, []string{key}
		response, err := request.RequestWith(g.faultRun.t.Context(), client)
		if err != nil {
			return err
		}
		node = response.Coordinators[0].NodeID
		return kerr.ErrorForCode(response.Coordinators[0].ErrorCode)
	})
	return g.faultRun.cluster.Brokers[node-1]
}

// The broker resolves each library's regular expression, also for a topic that a new coordinator
// sees first.
func TestConsumerProtocolRegex(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	g := newMixedGroup(t, "^orders-.*")
	defer g.stopProducers()
	g.addTopic("orders-eu")
	newAdministrator(g.faultRun).create("old-orders-eu", partitions)
	for _, l := range libraries() {
		g.join(member{name: string(l), library: l})
	}
	g.withoutRebalance(func() { g.faultRun.kill(g.coordinator(groupKey, g.name)) })()
	g.addTopic("orders-us")
	g.finish()
}

// A static member of each library restarts and gets its partitions back. The others notice nothing,
// although the coordinator is killed while one is down.
func TestConsumerProtocolStaticMembers(t *testing.T) {
	testtier.Nightly(t)
	t.Parallel()
	g := newMixedGroup(t, "orders")
	defer g.stopProducers()
	g.addTopic("orders")
	for _, l := range libraries() {
		g.join(member{name: string(l), library: l, static: true})
	}
	before := g.settle()
	for _, l := range libraries() {
		m := *g.members[string(l)]
		g.leave(m.name)
		if l == franz { // which starts fastest, well within the session timeout
			victim := g.coordinator(groupKey, g.name)
			victim.Kill(t)
			victim.Resume(t)
		}
		g.join(m)
		after := g.settle()
		if after.members[m.name] == before.members[m.name] {
			t.Errorf("%s has kept its member ID", m.name)
		}
		before.members[m.name] = after.members[m.name]
		if after.epoch != before.epoch || !maps.Equal(after.owners, before.owners) || !maps.Equal(after.members, before.members) {
			t.Fatalf("before the restart of %s the group was\n%+v\nand now it is\n%+v", m.name, before, after)
		}
	}
	g.finish()
}

// A rolling deployment takes a classic group to the consumer protocol and back. The coordinator is
// killed while the group has members of both.
func TestConsumerProtocolMigration(t *testing.T) {
	testtier.Nightly(t)
	testtier.NightlyWithRace(t)
	t.Parallel()
	g := newMixedGroup(t, "orders")
	defer g.stopProducers()
	g.addTopic("orders")
	for _, l := range libraries() {
		g.join(member{name: string(l) + "-0", library: l, classic: true})
	}
	g.settle()
	for deployment, classic := range []bool{false, true} {
		order := libraries()
		g.faultRun.random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		for i, l := range order {
			g.join(member{name: fmt.Sprintf("%s-%d", l, deployment+1), library: l, classic: classic})
			g.settle()
			g.leave(fmt.Sprintf("%s-%d", l, deployment))
			g.settle()
			if i == 0 && !classic {
				g.faultRun.kill(g.coordinator(groupKey, g.name))
				g.settle()
			}
		}
	}
	g.finish()
}
