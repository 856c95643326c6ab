package broker_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func TestLevelIsRaisedAndLowered(t *testing.T) {
	inBothModes(t, atBaseLevel, func(f *fixture) {
		at := f.nodes[len(f.nodes)-1] // in a cluster it forwards
		f.produce(at)
		if r := at.Report(); r.FormatLevel != 1 || r.Status != "ok" || !strings.Contains(r.FormatLevelNote, "kaas format-level set 5") {
			f.t.Errorf("status %s at level %d: %q", r.Status, r.FormatLevel, r.FormatLevelNote)
		}
		f.expectError(f.updateLevel(at, upgrade, 6, false), kerr.InvalidUpdateVersion, "supports levels 1 to 5")
		f.expectError(f.updateLevel(at, downgrade, 0, false), kerr.InvalidUpdateVersion, "supports levels 1 to 5")
		f.expectError(f.updateLevel(at, downgrade, 2, false), kerr.InvalidUpdateVersion, "only an upgrade")
		f.expectError(f.updateLevel(at, 4, 2, false), kerr.InvalidUpdateVersion, "upgrade type")
		must.Succeed(f.t, f.updateLevel(at, upgrade, 2, true))
		f.expectLowered()
		f.expectShown(1, f.nodes...)

		for round := range 2 {
			must.Succeed(f.t, f.updateLevel(at, upgrade, 2, false))
			f.expectShown(2, f.nodes...)
			time.Sleep(5 * time.Second)
			f.expectRaised()
			f.produce(at)
			must.Succeed(f.t, f.updateLevel(at, upgrade, 2, false))
			f.expectError(f.updateLevel(at, upgrade, 1, false), kerr.InvalidUpdateVersion, "only a downgrade")
			must.Succeed(f.t, f.updateLevel(at, downgrade, 1, true))
			f.expectRaised()

			must.Succeed(f.t, f.updateLevel(at, downgrade, 1, false))
			f.expectLowered()
			f.expectShown(1, f.nodes...)
			f.expectRecords(at, 2+round)
		}
	})
}

func TestRaisingNeedsEveryRegisteredBroker(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, atBaseLevel, func(f *fixture) {
		controller, _ := f.roles()
		f.nodes[2].process.Kill()
		time.Sleep(20 * time.Second)
		for _, dryRun := range []bool{true, false} {
			f.expectError(f.updateLevel(controller, upgrade, 2, dryRun), kerr.InvalidUpdateVersion, "kaas brokers unregister 3")
		}
		f.expectLowered()
		_, err := f.ask(controller, &kmsg.UnregisterBrokerRequest{BrokerID: 3})
		must.Succeed(f.t, err)
		time.Sleep(time.Second)
		must.Succeed(f.t, f.updateLevel(controller, upgrade, 2, false))
	})
}

func TestSettingChangesTheLevel(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, func(f *fixture) { f.overrides = []string{"kaas.format.level=1"} }, func(f *fixture) {
		f.produce(f.nodes[0])
		f.expectLowered()
		f.expectError(f.updateLevel(f.nodes[1], upgrade, 2, false), kerr.InvalidUpdateVersion, "has the setting kaas.format.level=1")
		roll := func(setting string, meanwhile func()) {
			f.overrides = []string{setting}
			for _, n := range f.nodes[len(f.nodes)-3:] {
				meanwhile() // the brokers' settings differ
				n.process.Terminate()
				time.Sleep(5 * time.Second)
				f.startAgain(n)
				time.Sleep(15 * time.Second)
			}
		}
		roll("kaas.format.level=2", f.expectLowered)
		f.expectRaised()
		roll("kaas.format.level=1", f.expectRaised)
		f.expectLowered()
		f.expectRecords(f.nodes[len(f.nodes)-1], 1)
	})
}

func TestLoweringUnbindsWhatADeadBrokerHasLeft(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, asNew, func(f *fixture) {
		controller := f.activeController()
		f.produce(controller)
		if f.options.Single { // it dies before it has unbound the soft-deleted topic
			f.block(time.Minute, func(op vfs.Op) bool { return strings.Contains(op.Path, "orders/") }, controller)
			f.keep(controller)
			time.Sleep(time.Second)
			controller.process.Kill()
			f.heal(controller)
			controller = f.startAgain(controller)
		} else {
			f.nodes[2].process.Kill()
			f.keep(controller)
		}
		must.Succeed(f.t, f.updateLevel(controller, downgrade, 1, false))
		f.expectLowered()
		f.restore(controller)
		f.expectRecords(controller, 1)
	})
}

// A broker freezes just before it renames a manifest that names its journal. The topic is kept, so no
// new leader overtakes it. It wakes up when the level has been lowered, and dies after the rename.
func TestFrozenBrokerCannotBindAfterTheLevelIsLowered(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, atBaseLevel, func(f *fixture) {
		controller, frozen := f.nodes[0], f.nodes[2]
		f.produce(controller)
		var reached, renamed atomic.Bool
		thaw := make(chan struct{})
		f.disturb(func(op vfs.Op) error {
			binds := op.Kind == vfs.OpRename && strings.Contains(op.Path, "orders/")
			if binds && op.After {
				renamed.Store(true)
				frozen.process.Disconnect()
			}
			if !op.After && (binds && !reached.Swap(true) || reached.Load()) {
				<-thaw
				if !binds {
					return syscall.EIO
				}
			}
			return nil
		}, frozen)
		must.Succeed(f.t, f.updateLevel(controller, upgrade, 2, false))
		for began := time.Now(); !reached.Load() && time.Since(began) < time.Minute; {
			time.Sleep(time.Millisecond)
		}
		f.cutOff(frozen)
		f.keep(controller)
		err := f.updateLevel(controller, downgrade, 1, false)
		close(thaw)
		must.Succeed(f.t, err)
		time.Sleep(time.Second)
		frozen.process.Kill()
		if !renamed.Load() {
			f.t.Error("the frozen broker has not written its manifest")
		}
		f.expectLowered()
		f.restore(controller)
		f.expectRecords(controller, 1)
	})
}

// The controller cannot fence a broker that still writes its heartbeat, and must not overlook it.
func TestLoweringWaitsForABrokerThatIsCutOff(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		controller, others := f.roles()
		healthy := f.cutOff(others[0])
		var failure error
		f.blocked.Go(func() { failure = f.updateLevel(controller, unsafeDowngrade, 1, false) })
		for range 30 {
			time.Sleep(time.Second)
			if s := f.stored(); s.identity == 1 && s.bound+len(s.journals) > 0 {
				f.t.Fatalf("earlier releases can start on %+v", s)
			}
		}
		f.blocked.Wait()
		if failure != nil && !errors.Is(failure, kerr.RequestTimedOut) {
			f.t.Error(failure)
		}
		for _, n := range healthy {
			f.mend(n, others[0])
		}
		time.Sleep(30 * time.Second)
		f.expectLowered()
		f.expectShown(1, f.nodes...)
	})
}

func TestNextControllerFinishesAChange(t *testing.T) {
	testtier.Change(t)
	for name, c := range map[string]struct {
		prepare func(*fixture)
		kind    int8
		level   int16
		file    string // the controller dies when it has replaced this file
	}{
		"raising has begun":  {atBaseLevel, upgrade, 2, ".format."},
		"stamp is raised":    {atBaseLevel, upgrade, 2, ".kaas-volume.json"},
		"lowering has begun": {asNew, downgrade, 1, ".format."},
		"stamp is restored":  {asNew, downgrade, 1, ".kaas-volume.json"},
	} {
		t.Run(name, func(t *testing.T) {
			playCluster(t, 3, c.prepare, func(f *fixture) {
				controller, others := f.roles()
				f.produce(controller)
				f.disturb(func(op vfs.Op) error {
					if op.After && op.Kind == vfs.OpRename && strings.Contains(op.Name, c.file) {
						controller.process.Kill()
					}
					return nil
				}, controller)
				f.expectError(f.updateLevel(others[0], c.kind, c.level, false), kerr.RequestTimedOut, "")
				if s := f.stored(); s.identity != 3 || c.level == 2 && s.bound > 0 {
					t.Errorf("in the middle of the change the volume has %+v", s)
				}
				f.heal(controller)
				time.Sleep(5 * time.Second)
				f.startAgain(controller)
				time.Sleep(30 * time.Second)
				if f.expectShown(c.level, others...); c.level == 2 {
					f.expectRaised()
				} else {
					f.expectLowered()
				}
				f.expectRecords(others[0], 1)
			})
		})
	}
}

func TestUnavailableVolumeDelaysOnlyLowering(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 2, func(f *fixture) {
		atBaseLevel(f)
		withBulk(f)
	}, func(f *fixture) {
		at, bulk := f.nodes[1], f.Volume("bulk").Direct
		outage := testcluster.All(f.Process(1).Mount("bulk").Fail(syscall.EIO), f.Process(2).Mount("bulk").Fail(syscall.EIO))
		setOffline := func(is bool) {
			outage(is)
			time.Sleep(time.Minute)
		}
		setOffline(true)
		must.Succeed(f.t, f.updateLevel(at, upgrade, 2, false))
		setOffline(false)
		if s := storedOn(f.t, bulk); s.stamp != 2 || s.bound == 0 || s.bound != s.logs {
			f.t.Errorf("the volume that came back has %+v", s)
		}
		setOffline(true)
		f.expectError(f.updateLevel(at, downgrade, 1, false), kerr.InvalidUpdateVersion, "bulk")
		f.expectRaised()
		setOffline(false)
		must.Succeed(f.t, f.updateLevel(at, downgrade, 1, false))
		f.expectLowered()
		if s := storedOn(f.t, bulk); s.stamp != 1 || s.bound+len(s.journals) > 0 {
			f.t.Errorf("at level 1 the second volume has %+v", s)
		}
	})
}

// A broker that cannot read the lowered level still has its journal on. It must not bind a partition
// that the controller has already found unbound.
func TestBrokerTakesNothingOverUntilItHasAppliedTheLevel(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		late := others[0]
		f.stallLowering(controller, late)
		f.expectShown(5, f.nodes...)
		before := f.stored().bound
		ctx, cancel := context.WithTimeout(f.t.Context(), 10*time.Second)
		defer cancel()
		_ = controller.CreateTopic(ctx, "later", 4, nil) // half of it gets no leader
		if now := f.stored(); now.bound != before || now.identity != 3 {
			f.t.Errorf("%d partitions were bound, now the volume has %+v", before, now)
		}
		f.heal(late)
		time.Sleep(time.Minute)
		f.expectLowered()
		if r := late.Report(); r.PartitionsLed != r.PartitionsAssigned {
			f.t.Errorf("%d of %d partitions are led", r.PartitionsLed, r.PartitionsAssigned)
		}
	})
}

// stallLowering begins a lowering that waits for a broker, which cannot read the new level.
func (f *fixture) stallLowering(controller, late *node) {
	f.t.Helper()
	f.hideLevelFrom(late)
	f.expectError(f.updateLevel(controller, downgrade, 1, false), kerr.RequestTimedOut, "broker 2 has not applied the level")
	if note := controller.Report().FormatLevelNote; !strings.Contains(note, "broker 2 has not applied") {
		f.t.Errorf("the controller's status says %q", note)
	}
}

func (f *fixture) hideLevelFrom(late *node) {
	f.disturb(func(op vfs.Op) error {
		if op.Kind == vfs.OpReadAt && op.Name == clusterdir.IdentityName {
			return syscall.EIO
		}
		return nil
	}, late)
}

func TestLoweringCanBeCalledOff(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		f.stallLowering(controller, others[0])
		f.expectError(f.updateLevel(controller, upgrade, 5, false), kerr.RequestTimedOut, "broker 2 has not applied the level")
		f.heal(others[0])
		time.Sleep(20 * time.Second)
		f.expectRaised()
		f.expectShown(5, f.nodes...)
	})
}
