package broker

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
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

func TestLevelIsRaisedAndLowered(t *testing.T) {
	inBothModes(t, atBaseLevel, func(f *faulty) {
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
	playFaulty(t, 3, atBaseLevel, func(f *faulty) {
		controller, _ := f.roles()
		f.kill(f.nodes[2])
		time.Sleep(20 * time.Second)
		for _, dryRun := range []bool{true, false} {
			f.expectError(f.updateLevel(controller, upgrade, 2, dryRun), kerr.InvalidUpdateVersion, "kaas brokers unregister 2")
		}
		f.expectLowered()
		_, err := f.ask(controller, &kmsg.UnregisterBrokerRequest{BrokerID: 2})
		must.Succeed(f.t, err)
		time.Sleep(time.Second)
		must.Succeed(f.t, f.updateLevel(controller, upgrade, 2, false))
	})
}

func TestSettingChangesTheLevel(t *testing.T) {
	testtier.Change(t)
	playFaulty(t, 3, func(f *faulty) { f.overrides = []string{"kaas.format.level=1"} }, func(f *faulty) {
		f.produce(f.nodes[0])
		f.expectLowered()
		f.expectError(f.updateLevel(f.nodes[1], upgrade, 2, false), kerr.InvalidUpdateVersion, "has the setting kaas.format.level=1")
		roll := func(setting string, meanwhile func()) {
			f.overrides = []string{setting}
			for id, n := range f.nodes[len(f.nodes)-3:] {
				meanwhile() // the brokers' settings differ
				n.stop()
				time.Sleep(5 * time.Second)
				f.startAs(id)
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
	inBothModes(t, asNew, func(f *faulty) {
		controller := f.activeController()
		f.produce(controller)
		if f.single { // it dies before it has unbound the soft-deleted topic
			f.block(time.Minute, func(op vfs.Op) bool { return strings.Contains(op.Path, "orders/") }, controller)
			f.keep(controller)
			time.Sleep(time.Second)
			f.kill(controller)
			controller = f.start()
		} else {
			f.kill(f.nodes[2])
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
	playFaulty(t, 3, atBaseLevel, func(f *faulty) {
		controller, frozen := f.nodes[0], f.nodes[2]
		f.produce(controller)
		var reached, renamed atomic.Bool
		thaw := make(chan struct{})
		f.disturb(func(op vfs.Op) error {
			binds := op.Kind == vfs.OpRename && strings.Contains(op.Path, "orders/")
			if binds && op.After {
				renamed.Store(true)
				frozen.killed.Store(true)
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
		f.kill(frozen)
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
	playFaulty(t, 3, nil, func(f *faulty) {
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
			f.network.Mend(n.host, others[0].host)
		}
		time.Sleep(30 * time.Second)
		f.expectLowered()
		f.expectShown(1, f.nodes...)
	})
}

func TestNextControllerFinishesAChange(t *testing.T) {
	testtier.Change(t)
	for name, c := range map[string]struct {
		prepare func(*faulty)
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
			playFaulty(t, 3, c.prepare, func(f *faulty) {
				controller, others := f.roles()
				f.produce(controller)
				f.disturb(func(op vfs.Op) error {
					if op.After && op.Kind == vfs.OpRename && strings.Contains(op.Name, c.file) {
						f.kill(controller)
					}
					return nil
				}, controller)
				f.expectError(f.updateLevel(others[0], c.kind, c.level, false), kerr.RequestTimedOut, "")
				if s := f.stored(); s.identity != 3 || c.level == 2 && s.bound > 0 {
					t.Errorf("in the middle of the change the volume has %+v", s)
				}
				f.faults[controller.config.BrokerID].Store(nil)
				time.Sleep(5 * time.Second)
				f.startAs(int(controller.config.BrokerID))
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
	var offline atomic.Bool
	var bulk vfs.FS
	playFaulty(t, 2, func(f *faulty) {
		atBaseLevel(f)
		server := fileserver.New(fileserver.Policy{})
		bulk = server.Client("witness").Process("witness")
		f.bulk = func(int) vfs.FS {
			return vfs.NewFault(server.Client("brokers").Process("brokers"), func(vfs.Op) error {
				if offline.Load() {
					return syscall.EIO
				}
				return nil
			})
		}
	}, func(f *faulty) {
		at := f.nodes[1]
		setOffline := func(is bool) { offline.Store(is); time.Sleep(time.Minute) }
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
	playFaulty(t, 2, nil, func(f *faulty) {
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
		f.faults[late.config.BrokerID].Store(nil)
		time.Sleep(time.Minute)
		f.expectLowered()
		if r := late.Report(); r.PartitionsLed != r.PartitionsAssigned {
			f.t.Errorf("%d of %d partitions are led", r.PartitionsLed, r.PartitionsAssigned)
		}
	})
}

// stallLowering begins a lowering that waits for a broker, which cannot read the new level.
func (f *faulty) stallLowering(controller, late *node) {
	f.t.Helper()
	f.hideLevelFrom(late)
	f.expectError(f.updateLevel(controller, downgrade, 1, false), kerr.RequestTimedOut, "broker 1 has not applied the level")
	if note := controller.Report().FormatLevelNote; !strings.Contains(note, "broker 1 has not applied") {
		f.t.Errorf("the controller's status says %q", note)
	}
}

func (f *faulty) hideLevelFrom(late *node) {
	f.disturb(func(op vfs.Op) error {
		if op.Kind == vfs.OpReadAt && op.Name == clusterdir.IdentityName {
			return syscall.EIO
		}
		return nil
	}, late)
}

func TestLoweringCanBeCalledOff(t *testing.T) {
	testtier.Change(t)
	playFaulty(t, 2, nil, func(f *faulty) {
		controller, others := f.roles()
		f.stallLowering(controller, others[0])
		f.expectError(f.updateLevel(controller, upgrade, 5, false), kerr.RequestTimedOut, "broker 1 has not applied the level")
		f.faults[others[0].config.BrokerID].Store(nil)
		time.Sleep(20 * time.Second)
		f.expectRaised()
		f.expectShown(5, f.nodes...)
	})
}
