package offlinetest

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// withOpenTransaction stops a broker during a transaction. After between, a commit must fail or be
// visible.
func withOpenTransaction(t *testing.T, between func(s *site)) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, testcluster.Options{Brokers: 1, Single: true, SeparateClusterDir: true})
		s.start()
		s.expect("topics create orders", 0)
		s.expect("topics create other", 0)
		producer := s.producer(kgo.TransactionalID("billing"), kgo.TransactionTimeout(15*time.Minute))
		must.Succeed(s.t, producer.BeginTransaction())
		must.Succeed(s.t, producer.ProduceSync(t.Context(), kgo.StringRecord("paid")).FirstErr())
		s.stop()
		between(s)
		s.start()
		s.expect("produce -t orders last", 0)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		want := "paid last"
		if producer.EndTransaction(ctx, kgo.TryCommit) != nil {
			want = "!paid"
		}
		time.Sleep(time.Second)
		s.expect("consume -t orders --until-end --isolation-level read_committed", 0, "last", want)
	})
}

func TestARebuildRefusesToReplaceTheBrokersClusterDirectory(t *testing.T) {
	withOpenTransaction(t, func(s *site) { s.expect(rebuild, 1, "add --cluster-dir /cluster") })
}

func TestBrokersRefuseAClusterDirectoryThatARepairHasBypassed(t *testing.T) {
	for _, flag := range []string{"", " --cluster-dir /other"} {
		withOpenTransaction(t, func(s *site) {
			unmounted := *s
			unmounted.machine = testcluster.Machine{"/data": s.machine["/data"], "/other": vfs.NewMem(0)}
			unmounted.expect(rebuild+flag, 0, "aborted the transaction")
			for range 2 {
				if err := s.StartBroker(1).AwaitOpen(s.t.Context()); !errors.Is(err, assignment.ErrOutdated) {
					s.t.Fatalf("the start of a broker: %v", err)
				}
			}
			s.expect(repair+" --cluster-dir /cluster", 0)
		})
	}
}

func TestAFailedRepairLeavesNoAbortedTransactionToCommit(t *testing.T) {
	withOpenTransaction(t, func(s *site) {
		s.withHook(func(op vfs.Op) error {
			if op.Kind.Mutating() && strings.HasPrefix(op.Path, "other/") {
				return syscall.EIO
			}
			return nil
		}).expect(repair+" --cluster-dir /cluster", 1, "aborted the transaction", "partition other-0")
	})
}
