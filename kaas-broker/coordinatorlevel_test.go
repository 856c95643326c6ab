package broker_test

import (
	"errors"
	"fmt"
	"net"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/rawconn"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/stores"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

const leaveEpoch = -1

func TestLevel3IsRaisedUsedAndLowered(t *testing.T) {
	testtier.Change(t)
	for _, level := range []int16{1, 2} {
		t.Run(fmt.Sprint("from ", level), func(t *testing.T) {
			inBothModes(t, startingAt(clusterdir.Level(level)), func(f *fixture) {
				at := f.nodes[len(f.nodes)-1] // in a cluster it forwards
				before := f.expectProtocols(false, f.nodes...)
				must.Succeed(f.t, f.updateLevel(at, upgrade, 3, false))
				f.expectShown(3, f.nodes...)
				raised := f.expectProtocols(true, f.nodes...)

				f.consume(at)
				f.alterSettings(at, kmsg.IncrementalAlterConfigOpSet)
				for _, dryRun := range []bool{true, false} {
					err := f.updateLevel(at, downgrade, level, dryRun)
					f.expectError(err, kerr.InvalidUpdateVersion, `consumer group protocol ("billing")`)
					f.expectError(err, kerr.InvalidUpdateVersion, `settings ("tuned")`)
					f.expectError(err, kerr.InvalidUpdateVersion, `("orders"): delete compression.zstd.level`)
				}
				must.Succeed(f.t, f.updateLevel(at, unsafeDowngrade, level, true))
				f.heartbeat(at, leaveEpoch)
				f.expectError(f.updateLevel(at, downgrade, level, false), kerr.InvalidUpdateVersion, `settings ("tuned")`)
				if epoch := f.expectProtocols(true, f.nodes...); epoch != raised {
					f.t.Errorf("refused changes took the epoch from %d to %d", raised, epoch)
				}

				f.alterSettings(at, kmsg.IncrementalAlterConfigOpDelete)
				must.Succeed(f.t, f.updateLevel(at, downgrade, level, false))
				f.expectRetired(level, f.nodes...)
				if lowered := f.expectProtocols(false, f.nodes...); before >= raised || raised >= lowered {
					f.t.Errorf("the epochs of the features were %d, %d and %d", before, raised, lowered)
				}

				must.Succeed(f.t, f.updateLevel(at, upgrade, 3, false))
				f.consume(at)
			})
		})
	}
}

// beginUnsafeDowngrade begins a lowering that waits for a member to expire.
func (f *fixture) beginUnsafeDowngrade(at *node, level int16) {
	f.t.Helper()
	f.consume(at)
	f.alterSettings(at, kmsg.IncrementalAlterConfigOpSet)
	f.expectError(f.updateLevel(at, unsafeDowngrade, level, false), kerr.RequestTimedOut, `to expire ("billing")`)
	f.expectShown(5, at)
	f.expectProtocols(false, at)
}

func TestUnsafeDowngradeWaitsForMembersToExpire(t *testing.T) {
	testtier.Change(t)
	inBothModes(t, asNew, func(f *fixture) {
		f.beginUnsafeDowngrade(f.nodes[0], 1)
		if response, err := f.ask(f.coordinatorOf(billing), heartbeatOf(0)); err == nil {
			f.t.Errorf("a heartbeat during the lowering got %+v", response)
		}
		time.Sleep(sessionTimeout)
		f.expectRetired(1, f.nodes...)
	})
}

func TestUnsafeDowngradeCanBeCalledOff(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		f.beginUnsafeDowngrade(f.nodes[1], 1)
		must.Succeed(f.t, f.updateLevel(f.nodes[1], upgrade, 5, false))
		f.expectProtocols(true, f.nodes...)
		f.consume(f.nodes[1])
	})
}

func TestNextControllerFinishesAnUnsafeDowngrade(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		controller, others := f.roles()
		f.consume(controller)
		f.alterSettings(controller, kmsg.IncrementalAlterConfigOpSet)
		f.disturb(func(op vfs.Op) error {
			if op.After && op.Kind == vfs.OpRename && strings.Contains(op.Name, ".format.") {
				controller.process.Kill()
			}
			return nil
		}, controller)
		f.expectError(f.updateLevel(others[0], unsafeDowngrade, 1, false), kerr.RequestTimedOut, "")
		time.Sleep(2 * sessionTimeout)
		f.expectRetired(1, others...)
	})
}

func TestLoweringBySettingWaitsUntilLevel3IsUnused(t *testing.T) {
	playCluster(t, 1, asSingleBroker, func(f *fixture) {
		epoch := f.consume(f.nodes[0])
		f.alterSettings(f.nodes[0], kmsg.IncrementalAlterConfigOpSet)
		f.nodes[0].process.Kill()
		f.overrides = []string{"kaas.format.level=1"}
		at := f.startAgain(f.nodes[0])
		waitsFor := func(reason string) {
			f.t.Helper()
			time.Sleep(20 * time.Second)
			if r := at.Report(); r.FormatLevel != 5 || !strings.Contains(r.FormatLevelNote, reason) {
				f.t.Errorf("level %d: %q, want %q", r.FormatLevel, r.FormatLevelNote, reason)
			}
		}
		waitsFor(`consumer group protocol ("billing")`)
		f.heartbeat(at, epoch)
		f.heartbeat(at, leaveEpoch)
		waitsFor(`settings ("tuned")`)
		f.alterSettings(at, kmsg.IncrementalAlterConfigOpDelete)
		time.Sleep(20 * time.Second)
		f.expectRetired(1, at)
	})
}

// The slot's leader freezes before it hears of the lowering, and wakes up after it, still at level
// 5.
func TestFrozenSlotLeaderCannotStoreAGroupAfterTheLowering(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		f.consume(f.nodes[0])
		f.heartbeat(f.nodes[0], leaveEpoch)
		frozen := f.coordinatorOf(billing)
		others := without(f.nodes, frozen)
		thaw := f.freeze(frozen)
		defer thaw()
		var joined kmsg.Response
		f.blocked.Go(func() { joined, _ = f.ask(frozen, heartbeatOf(0)) })
		time.Sleep(20 * time.Second)
		must.Succeed(f.t, f.updateLevel(others[0], downgrade, 2, false))
		if level := frozen.parts.Format.Writable(); level != 5 {
			f.t.Errorf("the frozen broker is at level %d", level)
		}
		thaw()
		f.blocked.Wait()
		if response, answered := joined.(*kmsg.ConsumerGroupHeartbeatResponse); answered && response.ErrorCode == 0 {
			f.t.Errorf("the frozen broker has let a member join: %+v", response)
		}
		frozen.process.Kill()
		time.Sleep(20 * time.Second)
		f.expectRetired(2, others...)
	})
}

func TestLoweringOutlastsASlotLeaderThatFreezesMeanwhile(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		if leader := f.coordinatorOf(billing); leader.parts.Cluster.IsController() {
			leader.process.Terminate() // it gets the slot back, and another broker stays the controller
			leader.process.Disconnect()
			time.Sleep(20 * time.Second)
			f.startAgain(leader)
			time.Sleep(time.Minute)
		}
		frozen := f.coordinatorOf(billing)
		if frozen.parts.Cluster.IsController() {
			f.t.Fatal("the controller leads the slot")
		}
		others := without(f.nodes[len(f.nodes)-3:], frozen)
		f.beginUnsafeDowngrade(others[0], 2)
		thaw := f.freeze(frozen)
		defer thaw()
		time.Sleep(2 * sessionTimeout)
		f.expectShown(2, others...)
		thaw() // its member expires only now
		time.Sleep(sessionTimeout)
		frozen.process.Kill()
		f.expectRetired(2, others...)
	})
}

func TestSafeDowngradeNeedsEverySlot(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		f.disturb(func(op vfs.Op) error {
			if strings.Contains(op.Path, stores.SlotPath(0)) {
				return syscall.EIO
			}
			return nil
		}, f.nodes...)
		leader := f.nodes[f.nodes[0].member().Assignment().Slots[0].Leader-1]
		leader.process.Kill()
		time.Sleep(30 * time.Second)
		left := without(f.nodes, leader)
		if err := f.updateLevel(left[0], downgrade, 2, false); err == nil || !strings.Contains(err.Error(), "cannot be checked: coordinator partition 0") {
			f.t.Errorf("a safe downgrade without slot 0: %v", err)
		}
		f.expectProtocols(true, left...)
	})
}

// A takeover was admitted at level 5, and freezes before it has fenced the slot's leader.
func TestFrozenTakeoverOfASlotFailsAfterTheLowering(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, nil, func(f *fixture) {
		engine, err := storage.NewEngine(storage.Options{})
		must.Succeed(f.t, err)
		defer engine.Close()
		slots := f.nodes[0].parts.Stores.Slots
		dir, err := f.Volume(testcluster.Data).Server.Client("frozen").Process("frozen").OpenDir(path.Join(slots.JournalRoot, stores.SlotPath(0)))
		must.Succeed(f.t, err)
		taken, err := engine.Take(f.t.Context(), dir, storage.TakeOptions{
			Label: "frozen", Config: slot.Config(), Volume: slots.Volume, JournalRoot: slots.JournalRoot, Path: stores.SlotPath(0),
			Entitled: func() error {
				must.Succeed(f.t, f.updateLevel(f.nodes[0], downgrade, 2, false))
				return nil
			},
		})
		if err == nil {
			taken.Abandon()
		}
		if !errors.Is(err, storage.ErrFenced) {
			f.t.Errorf("the takeover ended with %v", err)
		}
	})
}

func TestProtocolsAreFinalizedWhenEveryBrokerServesThem(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 3, startingAt(2), func(f *fixture) {
		controller, others := f.roles()
		f.hideLevelFrom(others[0])
		f.expectError(f.updateLevel(controller, upgrade, 3, false), kerr.RequestTimedOut, "has not applied the level")
		if level := controller.parts.Format.Writable(); level != 3 {
			f.t.Errorf("the controller is at level %d", level)
		}
		f.expectShown(2, f.nodes...)
		before := f.expectProtocols(false, f.nodes...)
		controller.process.Kill()
		f.heal(others[0])
		time.Sleep(30 * time.Second)
		f.expectShown(3, others...)
		if after := f.expectProtocols(true, others...); after <= before {
			f.t.Errorf("the epoch of the features went from %d to %d", before, after)
		}
	})
}

func TestTransactionalProducerRenegotiatesAfterARaise(t *testing.T) {
	playCluster(t, 1, func(f *fixture) { asSingleBroker(f); startingAt(2)(f) }, func(f *fixture) {
		at := f.nodes[0]
		connect := func() net.Conn {
			conn, err := f.Client(1)(f.t.Context(), "tcp", at.Addr("PLAINTEXT").String())
			must.Succeed(f.t, err)
			must.Succeed(f.t, exchange(conn, &kmsg.ApiVersionsRequest{}))
			return conn
		}
		cases := []struct {
			request kmsg.Request
			closes  bool
			conn    net.Conn
		}{
			{request: &kmsg.ProduceRequest{Version: 9, Acks: -1}},
			{request: &kmsg.ProduceRequest{Version: 9, Acks: -1, TransactionID: new("id")}, closes: true},
			{request: &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "id", Group: billing}, closes: true},
			{request: &kmsg.EndTxnRequest{Version: 3, TransactionalID: "id"}, closes: true},
		}
		for i := range cases {
			cases[i].conn = connect()
			must.Succeed(f.t, exchange(cases[i].conn, cases[i].request))
		}
		must.Succeed(f.t, f.updateLevel(at, upgrade, 3, false))
		for _, c := range cases {
			if err := exchange(c.conn, c.request); (err != nil) != c.closes {
				f.t.Errorf("%+v on a connection from before the raise: %v", c.request, err)
			}
			fresh := connect()
			must.Succeed(f.t, exchange(fresh, c.request))
			_, _ = c.conn.Close(), fresh.Close()
		}
	})
}

// exchange sends a request, and discards its response.
func exchange(conn net.Conn, request kmsg.Request) error {
	_, err := rawconn.New(conn, "test").Call(request, time.Minute)
	return err
}
