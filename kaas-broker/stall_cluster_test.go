package broker

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cluster"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const testPartitions = 6

// faulty is a cluster with one topic, whose brokers each have a mount that a test can disturb.
type faulty struct {
	*ruled
	faults  [4]atomic.Pointer[vfs.Hook] // by node id
	blocked sync.WaitGroup
}

// playFaulty runs a test on a cluster that has settled. prepare, which may be nil, runs before the
// brokers start.
func playFaulty(t *testing.T, brokers int, prepare, play func(f *faulty)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &faulty{ruled: &ruled{t: t, network: memnet.New(), server: fileserver.New(fileserver.Policy{})}}
		f.wrap = func(node int, inner vfs.FS) vfs.FS {
			return vfs.NewFault(inner, func(op vfs.Op) error {
				if hook := f.faults[node].Load(); hook != nil {
					return (*hook)(op)
				}
				return nil
			})
		}
		if prepare != nil {
			prepare(f)
		}
		defer time.Sleep(time.Minute) // lets abandoned connections end too
		defer f.end()
		defer f.blocked.Wait()
		for range brokers {
			f.start()
		}
		time.Sleep(5 * time.Second)
		if err := f.nodes[0].CreateTopic(t.Context(), "orders", testPartitions, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		play(f)
	})
}

// block makes the matching file calls of some brokers wait until d has passed.
func (f *faulty) block(d time.Duration, match func(vfs.Op) bool, nodes ...*node) {
	until := time.Now().Add(d)
	f.disturb(func(op vfs.Op) error {
		if !op.After && match(op) {
			time.Sleep(time.Until(until))
		}
		return nil
	}, nodes...)
	f.blocked.Go(func() { time.Sleep(d) })
}

func (f *faulty) disturb(hook vfs.Hook, nodes ...*node) {
	for _, n := range nodes {
		f.faults[n.config.BrokerID].Store(&hook)
	}
}

// roles returns the controller and the other brokers.
func (f *faulty) roles() (controller *node, others []*node) {
	f.t.Helper()
	for _, n := range f.nodes {
		if controller == nil && n.cluster.IsController() {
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
		for _, led := range n.partitions.Leading() {
			epochs[led.Index] = led.Partition.Epoch()
		}
		all = append(all, fmt.Sprint(n.cluster.IsController(), n.member().InSession(), n.member().Assignment().Epoch, epochs))
	}
	return strings.Join(all, "; ")
}

// expectUnchanged fails if a controller, a session or a leadership of some brokers changes within d.
func (f *faulty) expectUnchanged(d time.Duration, nodes ...*node) {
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
func (f *faulty) expectLed(nodes ...*node) {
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

func anyCall(vfs.Op) bool { return true }

func TestControllerOutlastsAStallOfTheFileServer(t *testing.T) {
	testtier.Change(t)
	for _, stall := range []time.Duration{5 * time.Second, 70 * time.Second} {
		playFaulty(t, 3, nil, func(f *faulty) {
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
			playFaulty(t, brokers, nil, func(f *faulty) {
				controller, others := f.roles()
				frozen, healthy := others[0], append(others[1:], controller)
				for _, n := range healthy {
					f.network.Cut(frozen.host, n.host)
				}
				f.block(2*eviction, anyCall, frozen)
				f.block(eviction, blocks, healthy...)
				f.expectUnchanged(eviction, healthy...)
				time.Sleep(10 * time.Second)
				f.expectLed(healthy...)
				if !controller.cluster.IsController() {
					f.t.Error("the controller was replaced")
				}
			})
		}
	}
}

// While a broker is fenced, leader hints name the next epoch of its partitions.
func TestFencedLeaderThatKeepsItsPartitionsRaisesTheirEpochs(t *testing.T) {
	playFaulty(t, 2, nil, func(f *faulty) {
		controller, others := f.roles()
		f.produce(controller)
		before := others[0].partitions.Leading()
		takeover := func(op vfs.Op) bool { return op.Kind == vfs.OpMkdir && strings.Contains(op.Path, "orders") }
		f.block(25*time.Second, takeover, controller)
		f.block(8*time.Second, anyCall, others[0])
		f.network.Cut(controller.host, others[0].host)
		time.Sleep(8 * time.Second)
		f.network.Mend(controller.host, others[0].host)
		time.Sleep(15 * time.Second)
		topic, kept := controller.member().Assignment().Topics()[0], 0
		for _, led := range before {
			if row := topic.Partitions[led.Index]; row.Assigned == others[0].config.BrokerID {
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
		playFaulty(t, brokers, nil, func(f *faulty) {
			former, others := f.roles()
			f.block(time.Minute, anyCall, former)
			time.Sleep(7 * time.Second)
			if !others[0].cluster.IsController() {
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
			playFaulty(t, 3, nil, func(f *faulty) {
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
