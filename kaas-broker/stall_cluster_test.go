package broker_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// roles returns the controller and the other brokers.
func (f *fixture) roles() (controller *node, others []*node) {
	f.t.Helper()
	for _, n := range f.nodes {
		if controller == nil && n.parts.Cluster.IsController() {
			controller = n
		} else {
			others = append(others, n)
		}
	}
	if controller == nil {
		f.t.Fatal("there is no controller")
	}
	return controller, others
}

// leaderships describes the controller and the partitions of some brokers, with their epochs.
func leaderships(nodes ...*node) string {
	var all []string
	for _, n := range nodes {
		epochs := map[int32]storage.Epoch{}
		for _, led := range n.parts.Partitions.Leading() {
			epochs[led.Index] = led.Partition.Epoch()
		}
		all = append(all, fmt.Sprint(n.parts.Cluster.IsController(), n.member().InSession(), n.member().Assignment().Epoch, epochs))
	}
	return strings.Join(all, "; ")
}

// expectUnchanged fails if a controller, a session or a leadership of some brokers changes within d.
func (f *fixture) expectUnchanged(d time.Duration, nodes ...*node) {
	f.t.Helper()
	before := leaderships(nodes...)
	for began := time.Now(); time.Since(began) < d; time.Sleep(100 * time.Millisecond) {
		if now := leaderships(nodes...); now != before {
			f.t.Errorf("after %v: %s, before: %s", time.Since(began), now, before)
			return
		}
	}
}

// expectLed fails unless the given brokers together lead all partitions and slots.
func (f *fixture) expectLed(nodes ...*node) {
	f.t.Helper()
	partitions, slots := 0, 0
	for _, n := range nodes {
		r := n.Report()
		partitions, slots = partitions+r.PartitionsLed, slots+r.SlotsLed
	}
	if partitions != testPartitions || slots != cluster.DefaultSlots {
		f.t.Errorf("%d partitions and %d slots are led: %s", partitions, slots, leaderships(f.nodes...))
	}
}

func TestControllerOutlastsAStallOfTheFileServer(t *testing.T) {
	testtier.Change(t)
	for _, stall := range []time.Duration{5 * time.Second, 70 * time.Second} {
		playCluster(t, 3, nil, func(f *fixture) {
			f.block(stall, anyCall, f.nodes...)
			f.expectUnchanged(stall+20*time.Second, f.nodes...)
		})
	}
}

// On CephFS, a frozen client's capabilities block the directories that it has used until the server
// evicts it. Every broker uses the heartbeat directory and the cluster directory.
func TestFrozenCephClientTakesNothingFromTheOthers(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	const eviction = 65 * time.Second
	used := func(op vfs.Op) bool {
		return op.Path == config.ClusterName || op.Path == config.ClusterName+"/signs"
	}
	for _, brokers := range []int{2, 3} {
		for _, blocks := range []func(vfs.Op) bool{used, func(op vfs.Op) bool { return used(op) && op.Kind.Mutating() }} {
			playCluster(t, brokers, nil, func(f *fixture) {
				controller, others := f.roles()
				frozen, healthy := others[0], append(others[1:], controller)
				for _, n := range healthy {
					f.cut(frozen, n)
				}
				f.block(2*eviction, anyCall, frozen)
				f.block(eviction, blocks, healthy...)
				f.expectUnchanged(eviction, healthy...)
				time.Sleep(10 * time.Second)
				f.expectLed(healthy...)
				if !controller.parts.Cluster.IsController() {
					f.t.Error("the controller was replaced")
				}
			})
		}
	}
}

// While a broker is fenced, leader hints name the next epoch of its partitions.
func TestFencedLeaderThatKeepsItsPartitionsRaisesTheirEpochs(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		f.produce(controller)
		before := others[0].parts.Partitions.Leading()
		takeover := func(op vfs.Op) bool { return op.Kind == vfs.OpMkdir && strings.Contains(op.Path, "orders") }
		f.block(25*time.Second, takeover, controller)
		f.block(8*time.Second, anyCall, others[0])
		f.cut(controller, others[0])
		time.Sleep(8 * time.Second)
		f.mend(controller, others[0])
		time.Sleep(15 * time.Second)
		topic, kept := controller.member().Assignment().Topics()[0], 0
		for _, led := range before {
			if row := topic.Partitions[led.Index]; row.Assigned == others[0].id() {
				if kept++; row.Leader != row.Assigned || row.Epoch != int32(led.Partition.Epoch())+1 {
					t.Errorf("partition %d had epoch %d, and is now %+v", led.Index, led.Partition.Epoch(), row)
				}
			}
		}
		if kept == 0 {
			t.Errorf("no partition has returned: %+v", topic.Partitions)
		}
		f.expectRecords(controller, 1)
	})
}

func TestControllerWithoutItsVolumeIsReplaced(t *testing.T) {
	for _, brokers := range []int{2, 3} {
		playCluster(t, brokers, nil, func(f *fixture) {
			former, others := f.roles()
			f.block(time.Minute, anyCall, former)
			time.Sleep(7 * time.Second)
			if !others[0].parts.Cluster.IsController() {
				f.t.Errorf("no new controller: %s", leaderships(f.nodes...))
			}
		})
	}
}

func TestDeadMountFailsLivenessAndMovesPartitions(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for _, errno := range []error{syscall.ENOENT, syscall.ENOTCONN, syscall.ESTALE, syscall.EIO} {
		for _, ofController := range []bool{false, true} {
			playCluster(t, 3, nil, func(f *fixture) {
				dead, healthy := f.roles()
				if !ofController {
					dead, healthy[0] = healthy[0], dead
				}
				f.disturb(func(vfs.Op) error { return errno }, dead)
				time.Sleep(20 * time.Second)
				if r := dead.Report(); r.Status != health.StatusFailed || r.DeadMount == "" || r.Topics != 1 || dead.Ready() == nil {
					f.t.Errorf("%v: %+v", errno, r)
				}
				f.expectLed(healthy...)
				for _, n := range healthy {
					if r := n.Report(); r.Status != "ok" && (len(r.ProblemList) != 1 || r.ProblemList[0].Kind != "BrokerFenced") {
						f.t.Errorf("%v on another broker: %+v", errno, r)
					}
				}
				f.disturb(func(vfs.Op) error { return nil }, dead)
				time.Sleep(20 * time.Second)
				if r := dead.Report(); r.Status != "ok" || r.PartitionsLed == 0 {
					f.t.Errorf("%v has ended: %+v", errno, r)
				}
			})
		}
	}
}
