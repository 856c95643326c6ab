package broker_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
)

// platform is an API server that each broker may lose, by node id.
type platform [4]atomic.Bool

// connect gives the brokers a platform check. The nodes in older have none, like older releases.
func (p *platform) connect(older ...int) func(*fixture) {
	return func(f *fixture) {
		f.adjust = func(process *testcluster.Process, o *broker.Options) {
			if slices.Contains(older, process.Node) {
				return
			}
			o.CheckPlatform = func(ctx context.Context) error {
				if p[process.Node].Load() {
					<-ctx.Done() // packets are dropped
				}
				return ctx.Err()
			}
		}
	}
}

func (p *platform) setLost(lost bool, nodes ...*node) {
	for _, n := range nodes {
		p[n.id()].Store(lost)
	}
}

func partitionEpochs(nodes []*node) (epochs [testPartitions][2]int32) {
	for _, n := range nodes {
		for _, led := range n.parts.Partitions.Leading() {
			epochs[led.Index] = [2]int32{n.id(), int32(led.Partition.Epoch())}
		}
	}
	return epochs
}

func TestControllerMovesToTheBrokerThatReachesThePlatform(t *testing.T) {
	testtier.Change(t)
	var api platform
	playCluster(t, 3, api.connect(), func(f *fixture) {
		before := partitionEpochs(f.nodes)
		for range 2 { // the second time, the role returns to a broker that has resigned
			former, others := f.roles()
			epoch := former.member().Assignment().Epoch
			successor := slices.DeleteFunc(others, func(n *node) bool { return n == f.nodes[1] })[0]
			api.setLost(true, former, f.nodes[1]) // the next in turn has lost it too
			time.Sleep(25 * time.Second)
			if !successor.parts.Cluster.IsController() || successor.member().Assignment().Epoch != epoch+1 {
				f.t.Fatalf("want one change, to broker %d: %s", successor.id(), leaderships(f.nodes...))
			}
			f.expectUnchanged(20*time.Second, f.nodes...)
			api.setLost(false, f.nodes...)
			f.expectUnchanged(20*time.Second, f.nodes...)
		}
		if after := partitionEpochs(f.nodes); after != before {
			f.t.Errorf("leaders and epochs: %v, before: %v", after, before)
		}
	})
}

func TestControllerStaysWhenAllBrokersLoseThePlatform(t *testing.T) {
	testtier.Change(t)
	var api platform
	playCluster(t, 3, api.connect(), func(f *fixture) {
		// The controller is the first to notice the outage, and the last to notice its end.
		controller, others := f.roles()
		api.setLost(true, controller)
		f.expectUnchanged(5*time.Second, f.nodes...)
		api.setLost(true, others...)
		f.expectUnchanged(2*time.Minute, f.nodes...)
		api.setLost(false, others...)
		f.expectUnchanged(10*time.Second, f.nodes...)
		api.setLost(false, controller)
		f.expectUnchanged(20*time.Second, f.nodes...)
	})
}

func TestControllerStaysWithoutACandidate(t *testing.T) {
	testtier.Change(t)
	for name, prepare := range map[string]func(*platform, *fixture){
		"older releases": func(api *platform, f *fixture) { api.connect(2)(f) },
		"a full volume": func(api *platform, f *fixture) {
			api.connect()(f)
			f.overrides = []string{"kaas.storage.min.free.bytes=9000000000000000000"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			var api platform
			playCluster(t, 2, func(f *fixture) { prepare(&api, f) }, func(f *fixture) {
				controller, _ := f.roles()
				api.setLost(true, controller)
				f.expectUnchanged(time.Minute, f.nodes...)
			})
		})
	}
}

// The other brokers still take the failed controller for a candidate.
func TestLostPlatformDoesNotDelayAFailover(t *testing.T) {
	testtier.Change(t)
	failover := func(lost bool) (took time.Duration) {
		var api platform
		playCluster(t, 3, api.connect(), func(f *fixture) {
			former, others := f.roles()
			api.setLost(lost, others...)
			time.Sleep(10 * time.Second)
			f.cutOff(former)
			f.block(10*time.Second, anyCall, former)
			for ; !others[0].parts.Cluster.IsController(); took += 100 * time.Millisecond {
				if time.Sleep(100 * time.Millisecond); took > 10*time.Second {
					f.t.Fatalf("no new controller: %s", leaderships(f.nodes...))
				}
			}
		})
		return took
	}
	if usual, lost := failover(false), failover(true); lost > usual+time.Second {
		t.Errorf("a failover takes %v of virtual time without the platform, and %v with it", lost, usual)
	}
}
