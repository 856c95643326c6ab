package broker

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// nextTrial is longer than the time between two trials.
const nextTrial = 4 * time.Minute

// staleMounts gives each broker a mount of the data directory whose caches a test can switch on.
func staleMounts(mounts *[3]*vfs.Stale) func(*faulty) {
	return func(f *faulty) {
		f.wrap = func(node int, inner vfs.FS) vfs.FS {
			mounts[node] = vfs.NewStale(inner, vfs.CheckStatx)
			return mounts[node]
		}
	}
}

func (f *faulty) expectUnsafe(want string, nodes ...*node) {
	f.t.Helper()
	for _, n := range nodes {
		var names []string
		for _, v := range n.Report().VolumesUnsafe {
			names = append(names, v.Volume)
			if !n.cluster.Trials().Verdicts()[v.Volume] {
				f.t.Errorf("the metric does not show that %s is unsafe", v.Volume)
			}
		}
		if got := fmt.Sprint(names); got != want {
			f.t.Errorf("broker %d finds %s unsafe, want %s", n.config.BrokerID, got, want)
		}
	}
}

func TestTrashSwitchedOnStopsAllBrokers(t *testing.T) {
	testtier.Change(t)
	var mounts [3]*vfs.Stale
	playFaulty(t, 3, staleMounts(&mounts), func(f *faulty) {
		f.expectUnsafe("[]", f.nodes...)
		led := f.nodes[0].partitions.Leading()
		for _, m := range mounts {
			m.Set(vfs.Trash)
		}
		time.Sleep(nextTrial)
		f.expectUnsafe("[cluster default]", f.nodes...)
		if len(led) == 0 || led[0].Partition.Err() == nil {
			t.Error("a partition that was open still takes records")
		}
		topic, _ := f.nodes[0].catalog.Snapshot().ByName("orders")
		if _, err := f.nodes[0].partitions.Partition(topic, led[0].Index); err == nil {
			t.Error("the partition is still served")
		}
		for _, n := range f.nodes {
			r := n.Report()
			if r.Status != "degraded" || r.PartitionsLed+r.SlotsLed > 0 || n.cluster.IsController() || r.IsController ||
				!errors.Is(n.Ready(), volumes.ErrRefused) {
				t.Errorf("controller %t, ready %v, %+v", n.cluster.IsController(), n.Ready(), r)
			}
			for _, p := range r.ProblemList {
				if why := r.VolumesUnsafe[1].Reason; strings.Contains(p.Message, why) && p.Kind != "VolumeUnsafe" {
					t.Errorf("the reason is repeated: %+v", p)
				}
			}
			if _, err := n.producerIDs.Next(f.t.Context()); !errors.Is(err, volumes.ErrRefused) {
				t.Errorf("a producer id: %v", err)
			}
		}
	})
}

func TestOneBadMountStopsOneBroker(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for _, ofController := range []bool{false, true} {
		var mounts [3]*vfs.Stale
		playFaulty(t, 3, staleMounts(&mounts), func(f *faulty) {
			bad, good := f.roles()
			if !ofController {
				bad, good[0] = good[0], bad
			}
			mounts[bad.config.BrokerID].Set(vfs.CachedAttributes)
			time.Sleep(3 * nextTrial)
			f.expectUnsafe("[cluster default]", bad)
			f.expectUnsafe("[]", good...)
			f.expectLed(good...)
			if controller, _ := f.roles(); controller == bad {
				t.Error("the broker with the bad mount is controller")
			} else if !controller.Report().IsController {
				t.Error("/healthz of the controller says that it is not")
			}
		})
	}
}

func TestTakeoverThatDoesNotFenceRefusesTheVolume(t *testing.T) {
	var mounts [3]*vfs.Stale
	playFaulty(t, 2, staleMounts(&mounts), func(f *faulty) {
		controller, others := f.roles()
		mounts[controller.config.BrokerID].Set(vfs.Trash)
		others[0].host.Kill()
		others[0].killed.Store(true)
		time.Sleep(10 * time.Second) // the next trial is minutes away
		f.expectUnsafe("[cluster default]", controller)
		if r := controller.Report(); r.PartitionsLed+r.SlotsLed > 0 {
			t.Errorf("%+v", r)
		}
	})
}

func TestUnsafeVolumeLeavesTheOthersInService(t *testing.T) {
	testtier.Change(t)
	shared := fileserver.New(fileserver.Policy{})
	var mounts [3]*vfs.Stale
	for i := range mounts {
		mounts[i] = vfs.NewStale(shared.Client(fmt.Sprint(i)).Process(fmt.Sprint(i)), vfs.CheckStatx)
	}
	playFaulty(t, 3, func(f *faulty) { f.bulk = func(node int) vfs.FS { return mounts[node] } }, func(f *faulty) {
		mounts[2].Set(vfs.Trash)
		time.Sleep(nextTrial)
		f.expectUnsafe("[bulk]", f.nodes[2])
		f.expectLed(f.nodes...)
		if err := f.nodes[2].Ready(); err != nil {
			t.Error(err)
		}
		for _, led := range f.nodes[2].partitions.Led() {
			if led.Home.Volume == "bulk" {
				t.Errorf("partition %d is led on the unsafe volume", led.Partition)
			}
		}
	})
}

func TestAllowUnsafeOnlyReports(t *testing.T) {
	testtier.Change(t)
	var mounts [3]*vfs.Stale
	playFaulty(t, 2, func(f *faulty) {
		staleMounts(&mounts)(f)
		f.settings = []string{"--override", "kaas.storage.allow.unsafe=true"}
	}, func(f *faulty) {
		mounts[0].Set(vfs.Trash)
		mounts[1].Set(vfs.Trash)
		f.expectUnchanged(nextTrial, f.nodes...)
		f.expectUnsafe("[cluster default]", f.nodes...)
	})
}
