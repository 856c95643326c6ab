package cli_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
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
	s.must(err)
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
			s.must(err)
			c.damage(s)
			s.Await("transactions list", 0, "Ongoing")
			s.Expect("repair-partition --dry-run "+c.arguments, 0, c.says, "(transactional id payments)", "!is fenced")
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
	s.must(elsewhere.BeginTransaction())
	s.produce(elsewhere, 1, "elsewhere", 1, 0)
	s.flip(segments, "plain-0")
	s.Expect("repair-partition orders 0", 0, "Lost offsets: 0 to 0", "!Aborted:")
	s.must(later.EndTransaction(s.ctx, kgo.TryCommit))
	s.must(elsewhere.EndTransaction(s.ctx, kgo.TryCommit))
	s.expectCommitted(0, "later-0.")
	s.expectCommitted(1, "elsewhere-0.", "later-0.")
}
