package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/volumes"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// nextTrial is longer than the time between two trials.
const nextTrial = 4 * time.Minute

// staleMounts gives each broker a mount of the data directory whose caches a test can switch on.
func staleMounts(mounts *[3]*faultfs.Stale) func(*fixture) {
	return func(f *fixture) {
		f.options.UnsafeMounts = true
		f.adjust = func(p *testcluster.Process, o *broker.Options) {
			mounts[p.Node-1] = faultfs.NewStale(o.Memory, vfs.CheckStatx)
			o.Memory = mounts[p.Node-1]
		}
	}
}

func (f *fixture) expectUnsafe(want string, nodes ...*node) {
	f.t.Helper()
	for _, n := range nodes {
		var names []string
		for _, v := range n.Report().VolumesUnsafe {
			names = append(names, v.Volume)
			if !n.parts.Cluster.Trials().Verdicts()[v.Volume] {
				f.t.Errorf("the metric does not show that %s is unsafe", v.Volume)
			}
		}
		if got := fmt.Sprint(names); got != want {
			f.t.Errorf("broker %d finds %s unsafe, want %s", n.id(), got, want)
		}
	}
}

func TestTrashSwitchedOnStopsAllBrokers(t *testing.T) {
	testtier.Change(t)
	var mounts [3]*faultfs.Stale
	playCluster(t, 3, staleMounts(&mounts), func(f *fixture) {
		f.expectUnsafe("[]", f.nodes...)
		led := f.nodes[0].parts.Partitions.Leading()
		for _, m := range mounts {
			m.Set(faultfs.Trash)
		}
		time.Sleep(nextTrial)
		f.expectUnsafe("[cluster default]", f.nodes...)
		if len(led) == 0 || led[0].Partition.Err() == nil {
			t.Error("a partition that was open still takes records")
		}
		topic, _ := f.nodes[0].parts.Catalog.Snapshot().ByName("orders")
		if _, err := f.nodes[0].parts.Partitions.Partition(topic, led[0].Index); err == nil {
			t.Error("the partition is still served")
		}
		for _, n := range f.nodes {
			r := n.Report()
			if r.Status != "degraded" || r.PartitionsLed+r.SlotsLed > 0 || n.parts.Cluster.IsController() || r.IsController ||
				!errors.Is(n.Ready(), volumes.ErrRefused) {
				t.Errorf("controller %t, ready %v, %+v", n.parts.Cluster.IsController(), n.Ready(), r)
			}
			for _, p := range r.ProblemList {
				if why := r.VolumesUnsafe[1].Reason; strings.Contains(p.Message, why) && p.Kind != "VolumeUnsafe" {
					t.Errorf("the reason is repeated: %+v", p)
				}
			}
			if _, err := n.parts.ProducerIDs.Next(f.t.Context()); !errors.Is(err, volumes.ErrRefused) {
				t.Errorf("a producer id: %v", err)
			}
		}
	})
}

func TestOneBadMountStopsOneBroker(t *testing.T) {
	testtier.Change(t)
	testtier.NightlyWithRace(t)
	for _, ofController := range []bool{false, true} {
		var mounts [3]*faultfs.Stale
		playCluster(t, 3, staleMounts(&mounts), func(f *fixture) {
			bad, good := f.roles()
			if !ofController {
				bad, good[0] = good[0], bad
			}
			mounts[bad.id()-1].Set(faultfs.CachedAttributes)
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
	var mounts [3]*faultfs.Stale
	playCluster(t, 2, staleMounts(&mounts), func(f *fixture) {
		controller, others := f.roles()
		mounts[controller.id()-1].Set(faultfs.Trash)
		others[0].process.Disconnect()
		time.Sleep(10 * time.Second) // the next trial is minutes away
		f.expectUnsafe("[cluster default]", controller)
		if r := controller.Report(); r.PartitionsLed+r.SlotsLed > 0 {
			t.Errorf("%+v", r)
		}
	})
}

func TestUnsafeVolumeLeavesTheOthersInService(t *testing.T) {
	testtier.Change(t)
	var mounts [3]*faultfs.Stale
	staleBulk := func(f *fixture) {
		withBulk(f)
		f.options.UnsafeMounts = true
		f.adjust = func(p *testcluster.Process, o *broker.Options) {
			mounts[p.Node-1] = faultfs.NewStale(f.Volume("bulk").Server.Client(p.Name).Process(p.Name), vfs.CheckStatx)
			o.OpenVolume = func(config.Volume) (vfs.FS, error) { return mounts[p.Node-1], nil }
		}
	}
	playCluster(t, 3, staleBulk, func(f *fixture) {
		mounts[2].Set(faultfs.Trash)
		time.Sleep(nextTrial)
		f.expectUnsafe("[bulk]", f.nodes[2])
		f.expectLed(f.nodes...)
		if err := f.nodes[2].Ready(); err != nil {
			t.Error(err)
		}
		for _, led := range f.nodes[2].parts.Partitions.Led() {
			if led.Location.Volume == "bulk" {
				t.Errorf("partition %d is led on the unsafe volume", led.Partition)
			}
		}
	})
}

func TestAllowUnsafeOnlyReports(t *testing.T) {
	testtier.Change(t)
	var mounts [3]*faultfs.Stale
	playCluster(t, 2, func(f *fixture) {
		staleMounts(&mounts)(f)
		f.overrides = []string{"kaas.storage.allow.unsafe=true"}
	}, func(f *fixture) {
		mounts[0].Set(faultfs.Trash)
		mounts[1].Set(faultfs.Trash)
		f.expectUnchanged(nextTrial, f.nodes...)
		f.expectUnsafe("[cluster default]", f.nodes...)
	})
}
