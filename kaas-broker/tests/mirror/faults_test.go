package mirror

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/mirrorcli"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// faultyCluster is a target of three brokers. Each fault is over when its method returns.
type faultyCluster struct {
	*site
	cluster *harness.Cluster
	random  *rand.Rand
}

func startFaultyCluster(t *testing.T) *faultyCluster {
	cluster := harness.StartCluster(t, 3, targetOptions())
	return &faultyCluster{connect(t, cluster.Bootstrap()), cluster, rand.New(rand.NewPCG(harness.Seed(t), 0))}
}

func (c *faultyCluster) leaderOf(topic string, partition int32) *harness.Broker {
	return c.cluster.Brokers[c.leader(topic, partition)-1]
}

func (c *faultyCluster) sleepUpTo(limit time.Duration) {
	time.Sleep(time.Duration(c.random.Int64N(int64(limit))))
}

func (c *faultyCluster) kill(b *harness.Broker) {
	b.Kill(c.t)
	b.Resume(c.t)
}

// stall freezes a broker for less than the heartbeat timeout.
func (c *faultyCluster) stall(b *harness.Broker) {
	b.Freeze(c.t)
	c.sleepUpTo(500 * time.Millisecond)
	b.Thaw(c.t)
}

// depose freezes a broker until others lead its partitions. It wakes up with stale fetch responses.
func (c *faultyCluster) depose(b *harness.Broker) {
	b.Freeze(c.t)
	c.cluster.Settle(c.t)
	b.Thaw(c.t)
}

func TestMirrorOutlivesKillsAndFreezes(t *testing.T) {
	t.Parallel()
	source, sourceBroker := startKaas(t, sourceOptions())
	target := startFaultyCluster(t)
	loads := []*load{startLoad(source, "orders"), startLoad(source, "table", compacted...)}
	source.awaitGap("table")
	mirror := mirrorcli.Create(t, source.address, target.address)
	target.catchUp(source, "orders", "table")
	loads[0].tail(target.site)

	leader := func() *harness.Broker {
		return target.leaderOf(loads[target.random.IntN(len(loads))].topic, target.random.Int32N(loadPartitions))
	}
	type fault struct {
		name   string
		weight int // in a soak; those that wait for a heartbeat timeout are rare
		inject func()
	}
	var schedule []fault
	for _, f := range []fault{
		{"kill a leader", 120, func() { target.kill(leader()) }},
		{"kill the controller", 20, func() { target.kill(target.cluster.Controller(t)) }},
		{"stall a leader", 40, func() { target.stall(leader()) }},
		{"depose a leader", 15, func() { target.depose(leader()) }},
		{"depose the controller", 5, func() { target.depose(target.cluster.Controller(t)) }},
		{"kill the source", 20, func() { target.kill(sourceBroker) }},
	} {
		schedule = append(schedule, slices.Repeat([]fault{f}, harness.Rounds(1, f.weight))...)
	}
	for n, i := range target.random.Perm(len(schedule)) {
		t.Logf("%s fault %d: %s", time.Now().Format("15:04:05.0"), n+1, schedule[i].name)
		target.sleepUpTo(sendInterval)
		schedule[i].inject()
		if target.random.IntN(4) > 0 { // otherwise the next fault hits the recovery
			target.catchUp(source, "orders", "table")
		}
	}

	// The source is still being written to, so the next controller has to finish this promotion.
	target.cluster.Settle(t)
	promotion := harness.Launch(t, mirror.Command("promote", "--all"), nil)
	mirror.AwaitTopic("orders", "promoting")
	target.kill(target.cluster.Controller(t))
	for _, l := range loads {
		l.stop()
	}
	source.commit("readers", "orders", 7)
	target.kill(leader())
	promotion.Wait(t, mirrorcli.Timeout)
	promotion.Succeeded(t)
	for _, l := range loads {
		l.check(target.site)
	}
	if got := target.committed("readers", "orders"); got != 7 {
		t.Errorf("the group is at offset %d, want 7", got)
	}
}

// A fault at a random moment of a forced promotion: the open transaction is aborted exactly once,
// and what the source appends afterwards never arrives.
func TestMirrorPromotionOutlivesKillsAndFreezes(t *testing.T) {
	testtier.Soak(t)
	t.Parallel()
	source, _ := startKaas(t, sourceOptions())
	target := startFaultyCluster(t)
	producer := source.newClient(kgo.TransactionalID("open"), kgo.TransactionTimeout(15*time.Minute))
	must.Succeed(t, producer.BeginTransaction())
	topics := make([]string, harness.Rounds(4, 24))
	for i := range topics {
		topics[i] = fmt.Sprint("topic-", i)
		source.createTopic(topics[i], 1)
		produce(t, producer, topics[i], 0, "never committed")
		source.write(topics[i], 0, "mirrored")
	}
	mirror := mirrorcli.Create(t, source.address, target.address)
	target.catchUp(source, topics...)

	for i, topic := range topics {
		target.cluster.Settle(t)
		began := time.Now()
		mirror.Run("describe")
		commandTime := time.Since(began)
		victim := []*harness.Broker{target.leaderOf(topic, 0), target.cluster.Controller(t)}[i%2]
		command := mirror.Command("promote", topic, "--force")
		interrupted := harness.Launch(t, command, nil)
		target.sleepUpTo(3 * commandTime)
		if i%4 < 2 {
			target.kill(victim)
		} else {
			target.depose(victim)
		}
		interrupted.Wait(t, mirrorcli.Timeout)
		target.cluster.Settle(t)
		command.Run(t)
		target.write(topic, 0, "produced")
		source.write(topic, 0, "left", "behind", "there")
	}
	for _, b := range target.cluster.Brokers {
		b.Kill(t)
	}
	target.cluster.Resume(t)
	for _, topic := range topics {
		target.write(topic, 0, "after a restart")
		target.wantLog(topic, "1:mirrored", "3:produced", "4:after a restart")
	}
}
