package offlinetest

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

const (
	rotate  = "rotate-keys --data-dir /data"
	repair  = "repair-volumes --data-dir /data"
	rebuild = repair + " --rebuild-cluster-dir"
	move    = "move-cluster-dir /data/__cluster /other"
)

// inBothModes plays a single broker and a cluster of one, with a record in the topic orders.
func inBothModes(t *testing.T, name string, play func(t *testing.T, s *site)) {
	for _, single := range []bool{true, false} {
		t.Run(fmt.Sprintf("%s/single=%v", name, single), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, testcluster.Options{Brokers: 1, Single: single})
				s.machine["/other"] = vfs.NewMem(0)
				s.start()
				s.expect("topics create orders", 0)
				s.expect("produce -t orders first", 0)
				play(t, s)
			})
		})
	}
}

func TestCommandsRefuseABroker(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, s *site) {
		for _, line := range []string{rotate, repair, rebuild, rebuild + " --cluster-dir /other", move} {
			s.stop()
			// The broker has its lock, but has neither claimed the directory yet, nor written any other heartbeat.
			var locking atomic.Bool
			heal := s.Inject(s.StartBroker(1).Mount(testcluster.Data).HangCalls(func(op vfs.Op) bool {
				if isLock(op) {
					locking.Store(true)
				}
				return locking.Load() && op.Name == clusterdir.IdentityName
			}))
			time.Sleep(100 * time.Millisecond)
			s.expect(line, 1, "is in use by", "stop all brokers")
			heal()
			s.start()
			s.expect(line, 1, "is in use by", "stop all brokers")
			s.expect("produce -t orders later", 0)
		}
	})
}

func isLock(op vfs.Op) bool { return strings.Contains(op.Path+op.Name, ".kaas-locks") }

func TestARunningCommandExcludesBrokersAndCommands(t *testing.T) {
	for _, line := range []string{rotate, rebuild, move} {
		inBothModes(t, strings.Fields(line)[0], func(t *testing.T, s *site) {
			s.stop()
			var locked atomic.Bool
			proceed := make(chan struct{})
			result := s.withHook(func(op vfs.Op) error {
				if isLock(op) {
					locked.Store(true)
				} else if op.Kind.Mutating() && (locked.Load() || op.Name == "leader.00000001") {
					<-proceed
				}
				return nil
			}).inBackground(line)
			time.Sleep(time.Minute)
			if err := s.StartBroker(1).AwaitOpen(t.Context()); !errors.Is(err, clusterdir.ErrInUse) {
				close(proceed)
				t.Fatalf("the start of a broker: %v", err)
			}
			for _, second := range []string{rotate, repair, move, "free-space --data-dir /data --delete-topic orders"} {
				s.expect(second, 1, "is in use by kaas "+strings.Fields(line)[0])
			}
			close(proceed)
			if r := <-result; r.Code != 0 {
				t.Errorf("the first command: %+v", r)
			}
		})
	}
}

// verifying begins a restore into a new site, which waits in its verification until finish is called.
func verifying(t *testing.T, original *site) (target *site, finish func(code int, text string)) {
	original.expect("snapshots create nightly", 0)
	original.stop()
	target, proceed := newSite(t, testcluster.Options{Brokers: 1}), make(chan struct{})
	target.machine["/backup"] = faultfs.NewFault(original.Volume(testcluster.Data).Direct, func(op vfs.Op) error {
		if strings.HasSuffix(op.Name, ".log") {
			<-proceed
		}
		return nil
	})
	result := target.inBackground("snapshots restore /backup/.kaas-snapshots/nightly --data-dir /data")
	time.Sleep(time.Minute)
	return target, func(code int, text string) {
		t.Helper()
		close(proceed)
		if r := <-result; !r.Matches(code, []string{text}) {
			t.Errorf("the restore: %+v", r)
		}
	}
}

func TestNoBrokerStartsWhileARestoreVerifies(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, s *site) {
		target, finish := verifying(t, s)
		if err := target.StartBroker(1).AwaitOpen(t.Context()); !errors.Is(err, clusterdir.ErrInUse) {
			t.Errorf("the start of a broker: %v", err)
		}
		finish(0, "The snapshot is restored")
		target.start()
		target.expect("consume -t orders --until-end", 0, "first")
	})
}

func TestARestoreKeepsTheClusterOfABrokerThatIgnoresTheLock(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, s *site) {
		target, finish := verifying(t, s)
		dir, err := clusterdir.Open(t.Context(), target.Volume(testcluster.Data).Direct, clusterdir.Options{Path: "__cluster"})
		must.Succeed(s.t, err)
		must.Succeed(s.t, dir.Close())
		finish(1, "is not empty")
	})
}

func TestAFrozenBrokerAcknowledgesNothingAfterACommand(t *testing.T) {
	for _, line := range []string{rotate, repair} {
		inBothModes(t, strings.Fields(line)[0], func(t *testing.T, s *site) {
			frozen, producer := s.Process(1), s.producer()
			must.Succeed(s.t, producer.ProduceSync(t.Context(), kgo.StringRecord("before")).FirstErr())
			// The broker's heartbeat, which would end it at once, comes late.
			heal := s.Inject(frozen.Mount(testcluster.Data).HangCalls(func(op vfs.Op) bool { return op.Kind == vfs.OpRename && isLock(op) }))
			thaw := s.Inject(frozen.Freeze)
			s.expect(line, 0)
			var acknowledged atomic.Bool
			producer.Produce(t.Context(), kgo.StringRecord("after"), func(_ *kgo.Record, err error) { acknowledged.Store(err == nil) })
			time.Sleep(time.Second)
			thaw()
			time.Sleep(time.Minute)
			heal()
			if err := frozen.Stop(); acknowledged.Load() || !errors.Is(err, broker.ErrFenced) {
				t.Errorf("acknowledged: %v; the broker has ended with %v", acknowledged.Load(), err)
			}
			producer.Close()
			s.start()
			s.expect("consume -t orders --until-end", 0, "first before")
		})
	}
}

func TestCommandsWorkAfterACrash(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, s *site) {
		for _, line := range []string{rotate, repair, move} {
			s.start()
			s.expect("consume -t orders --until-end", 0, "first")
			s.Process(1).Kill()
			s.expect(line, 0)
		}
	})
}

func TestBrokersStartAfterAKilledCommand(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, s *site) {
		s.stop()
		var killed atomic.Bool
		s.withHook(func(op vfs.Op) error {
			if killed.CompareAndSwap(false, strings.HasPrefix(op.NewName, "assignment.")); killed.Load() {
				return syscall.EIO
			}
			return nil
		}).expect(rotate, 1)
		s.start()
		s.start()
		s.expect("consume -t orders --until-end", 0, "first")
	})
}
