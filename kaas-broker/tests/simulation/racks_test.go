package simulation

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/bubble"
)

// zoned names a topic of 12 partitions, and its group with a member in each broker's rack.
const zoned = "zoned"

// Odd seeds restart all brokers in turn, and even seeds kill the group's coordinator.
func TestGroupFollowsRacksOnlyAfterRestarts(t *testing.T) {
	testtier.Nightly(t)
	bubble.Play(t, 2, playRacks)
}

func playRacks(t *testing.T, seed uint64) {
	c := testcluster.Start(t, testcluster.Options{
		Seed: seed, Brokers: 3, Settings: []string{"kaas.replicas.same.rack=true"},
		Adjust: func(p *process, o *broker.Options) { o.Config.Rack = fmt.Sprint("zone-", p.Node) },
	})
	defer c.End()
	r := &run{t: t, seed: seed, cluster: &Cluster{Cluster: c}}
	time.Sleep(10 * time.Second)
	r.create(zoned, 12)
	for node := 1; node <= 3; node++ {
		member := r.client(firstProducer+node, kgo.ConsumerGroup(zoned), kgo.ConsumeTopics(zoned), kgo.ServerSideBalancer(),
			kgo.Rack(fmt.Sprint("zone-", node)), kgo.FetchMaxWait(5*time.Second))
		defer member.Close()
	}
	time.Sleep(6 * time.Minute)
	before, local := r.describeZoned()
	if local != 12 {
		t.Errorf("%d local partitions at the start", local)
	}
	for _, p := range c.Processes() {
		switch {
		case seed%2 == 1:
			if err := p.Stop(); err != nil {
				t.Error(err)
			}
		case p.Node == int(before.Coordinator.NodeID):
			p.Kill()
		default:
			continue
		}
		time.Sleep(time.Minute)
		c.Revive()
		time.Sleep(90 * time.Second)
	}
	during, local := r.describeZoned()
	if during.Epoch != before.Epoch {
		t.Errorf("the restarts raised the epoch from %d to %d", before.Epoch, during.Epoch)
	}
	t.Logf("%d local partitions just after the restarts", local)
	time.Sleep(6 * time.Minute)
	if after, local := r.describeZoned(); after.Epoch > before.Epoch+1 || local != 12 {
		t.Errorf("%d local partitions in the end, and the epoch rose from %d to %d", local, before.Epoch, after.Epoch)
	}
}

func (r *run) describeZoned() (group kadm.DescribedConsumerGroup, local int) {
	client := r.client(judge)
	defer client.Close()
	groups, err := kadm.NewClient(client).DescribeConsumerGroups(context.Background(), zoned)
	if group = groups[zoned]; err != nil || len(group.Members) != 3 {
		r.t.Errorf("describe the group: %+v, %v", group, err)
	}
	leaders := r.leaders()
	for _, member := range group.Members {
		for partition := range member.Assignment[zoned] {
			if *member.RackID == fmt.Sprint("zone-", leaders[partitionName{zoned, partition}]) {
				local++
			}
		}
	}
	return group, local
}
