package broker_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func isProbe(op vfs.Op) bool { return strings.HasPrefix(op.Name, ".kaas-latency.") }

func (f *fixture) expectStandby(n *node, want assignment.Standby) {
	f.t.Helper()
	if self, _ := n.member().Assignment().Broker(n.id()); self.Standby != want || (len(n.parts.Partitions.Led()) == 0) != (want != "") {
		f.t.Fatalf("broker %d has the standby reason %q, want %q: %s", self.ID, self.Standby, want, leaderships(f.nodes...))
	}
}

func TestOnlyBrokersOfTheLeaderRacksLead(t *testing.T) {
	playCluster(t, 2, func(f *fixture) {
		f.overrides = []string{"kaas.leader.racks=zone-2"}
		f.adjust = func(p *testcluster.Process, o *broker.Options) { o.Config.Rack = fmt.Sprint("zone-", p.Node) }
	}, func(f *fixture) {
		f.expectStandby(f.nodes[0], assignment.OutsideRacks)
		f.expectLed(f.nodes[1])
		f.nodes[1].process.Kill()
		time.Sleep(10 * time.Second)
		f.expectLed(f.nodes[0])
	})
}

// No client writes here, so only the probe notices the errors.
func TestIdleControllerWithWriteErrorsHandsOver(t *testing.T) {
	testtier.Change(t)
	for _, errno := range []syscall.Errno{syscall.EROFS, syscall.EIO, syscall.EACCES} {
		playCluster(t, 2, nil, func(f *fixture) {
			controller, others := f.roles()
			f.disturb(func(op vfs.Op) error {
				if op.Kind == vfs.OpSync || errno != syscall.EIO && op.Kind.Mutating() {
					return errno
				}
				return nil
			}, controller)
			time.Sleep(15 * time.Second)
			f.expectStandby(controller, assignment.WriteErrors)
			f.expectLed(others...)
			f.disturb(func(vfs.Op) error { return nil }, controller)
			time.Sleep(time.Minute)
			f.expectStandby(controller, "")
		})
	}
}

func TestErrorsOfPartitionsCountWithoutTheProbe(t *testing.T) {
	testtier.Change(t)
	playCluster(t, 2, nil, func(f *fixture) {
		controller, others := f.roles()
		f.disturb(func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && !isProbe(op) {
				return syscall.EIO
			}
			return nil
		}, others...)
		for _, led := range others[0].parts.Partitions.Leading() {
			f.produceOnce(others[0], led.Index)
		}
		time.Sleep(15 * time.Second)
		f.expectStandby(others[0], assignment.WriteErrors)
		f.expectLed(controller)
		time.Sleep(time.Minute) // the broker has returned meanwhile, and its takeovers have failed
		f.expectStandby(others[0], assignment.WriteErrors)
		f.expectLed(controller)
		f.disturb(func(vfs.Op) error { return nil }, others...)
	})
}

func TestOneBadPartitionMakesNoStandby(t *testing.T) {
	playCluster(t, 2, nil, func(f *fixture) {
		leader := f.nodes[1]
		bad := leader.parts.Partitions.Leading()[0].Index
		f.disturb(func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && strings.Contains(op.Path, "orders") && strings.HasSuffix(op.Path, fmt.Sprint("/", bad)) {
				return syscall.EIO
			}
			return nil
		}, f.nodes...)
		f.produceOnce(leader, bad)
		time.Sleep(20 * time.Second)
		if failed := leader.parts.Partitions.Health().Failed; len(failed) != 1 {
			f.t.Errorf("failed partitions: %+v", failed)
		}
		f.expectStandby(leader, "")
		f.disturb(func(vfs.Op) error { return nil }, f.nodes...)
	})
}

// produceOnce sends one record to a partition of orders, whatever the result.
func (f *fixture) produceOnce(at *node, partition int32) {
	client := f.client(at, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite())
	defer client.Close()
	client.Produce(f.t.Context(), &kgo.Record{Topic: "orders", Partition: partition}, nil)
	time.Sleep(100 * time.Millisecond)
}

func TestProbesTakeOneCallInTwoSeconds(t *testing.T) {
	playCluster(t, 1, nil, func(f *fixture) {
		var calls atomic.Int32
		f.disturb(func(op vfs.Op) error {
			if isProbe(op) && !op.After {
				calls.Add(1)
			}
			return nil
		}, f.nodes...)
		time.Sleep(time.Minute)
		if got := calls.Load(); got < 28 || got > 32 {
			f.t.Errorf("%d calls in a minute", got)
		}
	})
}
