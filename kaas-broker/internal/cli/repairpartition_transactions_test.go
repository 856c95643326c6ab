package cli_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-coordinator/slot"
)

func (s *site) transactional(id string) *kgo.Client {
	return s.client(kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute))
}

func (s *site) restartWithout(pattern string) {
	s.stop()
	s.remove(s.files(pattern))
	s.start()
}

// commit ends the transaction of payments. Its own client cannot, if a restart has changed the port.
func (s *site) commit(producerID int64, epoch int16) error {
	request := kmsg.NewPtrEndTxnRequest()
	request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = "payments", producerID, epoch, true
	response, err := request.RequestWith(s.ctx, s.producer)
	must.Succeed(s.t, err)
	return kerr.ErrorForCode(response.ErrorCode)
}

func TestRepairFencesATransactionThatLosesRecords(t *testing.T) {
	testtier.Change(t)
	for name, c := range map[string]struct {
		damage    func(*site)
		arguments string
		says      string
	}{
		"damaged batch":  {func(s *site) { s.flip(segments, "open-0") }, "orders 0", "Lost offsets: 0 to 0"},
		"lost directory": {func(s *site) { s.restartWithout("orders/*/0") }, "orders 0", "the directory is missing"},
		// The abort cannot complete before the second partition is repaired.
		"two offline partitions": {func(s *site) {
			s.restartWithout("orders/*/[01]/*")
			s.Await("status", 1, "orders-0 is damaged", "orders-1 is damaged")
		}, "--all", "no segment is left"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 1, noJournal)
			producer := s.transactional("payments")
			s.begin(producer, "open")
			id, epoch, err := producer.ProducerID(s.ctx)
			must.Succeed(s.t, err)
			c.damage(s)
			s.Await("transactions list", 0, "Ongoing")
			s.Expect("repair-partition --dry-run "+c.arguments, 0, c.says, "(transactional id payments)", "!is fenced")
			if err := s.commit(id, epoch); !errors.Is(err, kerr.ConcurrentTransactions) {
				t.Fatalf("after the dry run, the commit gets %v", err)
			}
			s.Expect("transactions list", 0, "Ongoing")
			s.Expect("repair-partition "+c.arguments, 0, c.says, "(transactional id payments); its producer is fenced", "!rebuilt from")
			if err := s.commit(id, epoch); !errors.Is(err, kerr.ProducerFenced) {
				t.Errorf("the commit gets %v", err)
			}
			s.expectCommitted(0)
			s.expectCommitted(1)
		})
	}
}

func TestRepairSparesTransactionsThatLoseNothing(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, noJournal)
	s.produce(s.producer, 0, "plain", 1, 0)
	later, elsewhere := s.transactional("later"), s.transactional("elsewhere")
	s.begin(later, "later")
	must.Succeed(s.t, elsewhere.BeginTransaction())
	s.produce(elsewhere, 1, "elsewhere", 1, 0)
	s.flip(segments, "plain-0")
	s.Expect("repair-partition orders 0", 0, "Lost offsets: 0 to 0", "!Aborted:")
	must.Succeed(s.t, later.EndTransaction(s.ctx, kgo.TryCommit))
	must.Succeed(s.t, elsewhere.EndTransaction(s.ctx, kgo.TryCommit))
	s.expectCommitted(0, "later-0.")
	s.expectCommitted(1, "elsewhere-0.", "later-0.")
}

func TestNoCommitIsDecidedWithKnownDamage(t *testing.T) {
	testtier.Change(t)
	// With two brokers, one of the partitions is not on the coordinator's.
	for name, c := range map[string]struct {
		brokers   int
		partition int32
		offline   bool
	}{"offline": {1, 0, true}, "served": {2, 0, false}, "served by the other broker": {2, 1, false}} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, c.brokers, noJournal, "kaas.tail.cache.bytes=0")
			producer := s.transactional("payments")
			s.begin(producer, "open")
			id, epoch, err := producer.ProducerID(s.ctx)
			must.Succeed(s.t, err)
			if c.offline {
				s.restartWithout(segments)
			} else {
				s.flip(fmt.Sprintf("orders/*/%d/*.log", c.partition), "open-0")
				s.Expect("consume -e -t orders --isolation-level read_uncommitted", 1)
				later := s.transactional("later")
				s.begin(later, "later")
				must.Succeed(s.t, later.EndTransaction(s.ctx, kgo.TryCommit))
			}
			s.Await("status", 1, "is damaged")
			if err := s.commit(id, epoch); !errors.Is(err, kerr.ConcurrentTransactions) {
				t.Fatalf("before the repair, the commit gets %v", err)
			}
			for _, broker := range s.producer.DiscoveredBrokers() {
				request := adminapi.OpRepairPartition.Request(adminapi.RepairRequest{Topic: "orders", Partition: c.partition}, time.Minute)
				_, err := request.RequestWith(s.ctx, broker)
				must.Succeed(s.t, err)
			}
			if err := s.commit(id, epoch); !errors.Is(err, kerr.ProducerFenced) {
				t.Fatalf("after the repair, the commit gets %v", err)
			}
			if first := s.read(1 - c.partition)[0]; first != "" {
				t.Errorf("the intact partition has committed %q", first)
			}
		})
	}
}

func TestNoCommitIsDecidedWithDamagedOffsets(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, noJournal)
	group := "billing"
	for slot.Of(group, slot.DefaultCount) == slot.Of("payments", slot.DefaultCount) {
		group += "x"
	}
	s.Expect("groups reset-offsets "+group+" -t orders --to 0", 0)
	producer := s.transactional("payments")
	s.begin(producer, "open")
	id, epoch, err := producer.ProducerID(s.ctx)
	must.Succeed(s.t, err)
	added, err := (&kmsg.AddOffsetsToTxnRequest{TransactionalID: "payments", ProducerID: id, ProducerEpoch: epoch, Group: group}).RequestWith(s.ctx, producer)
	must.Succeed(s.t, err)
	must.Succeed(s.t, kerr.ErrorForCode(added.ErrorCode))
	s.stop()
	s.flip("__cluster/__coordinator/"+fmt.Sprint(slot.Of(group, slot.DefaultCount))+"/*.log", group)
	s.start()
	s.Await("status", 1, "is damaged")
	if err := s.commit(id, epoch); !errors.Is(err, kerr.ConcurrentTransactions) {
		t.Fatalf("the commit gets %v", err)
	}
	s.Expect("repair-partition --all", 0, "(transactional id payments); its producer is fenced")
	s.expectCommitted(0)
}

func TestRepairNamesACommittedTransactionThatLosesRecords(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, noJournal)
	for _, id := range []string{"earlier", "payments", "later"} {
		producer := s.transactional(id)
		s.begin(producer, id)
		must.Succeed(s.t, producer.EndTransaction(s.ctx, kgo.TryCommit))
		s.read(0) // waits for the marker
	}
	s.flip(segments, "payments-0")
	s.Expect("repair-partition orders 0", 0, "(transactional id payments) may have lost records", "!id earlier", "!id later")
}

func TestRepairATopicNamedLikeTheCoordinator(t *testing.T) {
	testtier.Change(t)
	s := newSite(t, 1, noJournal)
	s.Expect("produce -t __coordinator one", 0)
	s.restartWithout("__coordinator/*/0/*.log")
	s.Await("status", 1, "--dry-run topic:__coordinator 0")
	s.Expect("repair-partition --all", 0, "__coordinator-0: repaired")
	s.Await("status", 0)
}
