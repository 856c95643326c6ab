package usage_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// overfill brings shop above its limit, with the topic shop.big. shop.orders has three partitions.
func (s *site) overfill() {
	s.t.Helper()
	s.do("topics create shop.orders billing.invoices shopping -p 3", "topics create shop.big -p 2")
	must.Succeed(s.t, s.write("shop.big", 0, 600*kib))
	must.Succeed(s.t, s.write("shop.big", 1, 600*kib))
	s.expectFull("shop.orders", true)
}

func TestLimitIsRaisedLoweredAndRemoved(t *testing.T) {
	inBothModes(t, func(s *site) {
		s.overfill()
		s.expectFull("billing.invoices", false)
		s.expectFull("shopping", false)
		s.expect("status", 0, "team shop has reached its limit of 1.0 MB", "!team billing")
		s.expect("produce -t shop.orders --timeout 5s x", 1, "team shop has reached its limit")
		for _, step := range []struct {
			limit        int64
			full, warned bool
		}{{1100 * kib, true, false}, {1400 * kib, false, true}, {2 * mib, false, false}, {1, true, false}, {0, false, false}, {mib, true, false}} {
			s.setLimit("shop", step.limit)
			time.Sleep(15 * time.Second)
			s.expectFull("shop.orders", step.full)
			if s.lists(declare.TeamFull) != step.full || s.lists(declare.TeamAlmostFull) != step.warned {
				s.t.Errorf("with a limit of %d: %+v", step.limit, s.Problems())
			}
		}
		s.removeTeam("shop")
		s.expectFull("shop.orders", false)
	})
}

func TestFullTeamCanDoAllButWrite(t *testing.T) {
	inBothModes(t, func(s *site) {
		s.do("topics create shop.events -p 1")
		open := s.client(kgo.TransactionalID("shop.open"))
		must.Succeed(s.t, open.BeginTransaction())
		must.Succeed(s.t, open.ProduceSync(s.t.Context(), &kgo.Record{Topic: "shop.events", Value: []byte("committed")}).FirstErr())
		s.overfill()

		must.Succeed(s.t, open.EndTransaction(s.t.Context(), kgo.TryCommit))
		s.do("groups reset-offsets shop.readers -t shop.events --to 0")
		s.expect("consume -t shop.events -g shop.readers -n 1 --isolation-level read_committed", 0, "committed")
		s.expect("groups describe shop.readers", 0, "shop.events")
		s.do("topics alter shop.orders -p 5")
		s.expectFull("shop.orders", true)

		s.do("topics alter shop.big -c retention.ms=1000")
		time.Sleep(2 * heartbeats)
		s.expectFull("shop.orders", false)
	})
}

func TestProducersResumeInOrder(t *testing.T) {
	play(t, three, func(s *site) {
		s.overfill()
		plain, transactional := s.client(), s.client(kgo.TransactionalID("shop.t"))
		must.Succeed(s.t, transactional.BeginTransaction())
		for _, value := range []string{"a", "b", "c"} {
			for partition, client := range []*kgo.Client{plain, transactional} {
				client.Produce(s.t.Context(), &kgo.Record{Topic: "shop.orders", Partition: int32(partition), Value: []byte(value)}, nil)
			}
			time.Sleep(2 * time.Second)
		}
		s.expect("consume -t shop.orders -e", 0, "!a b c")
		s.setLimit("shop", 4*mib)
		must.Succeed(s.t, plain.Flush(s.t.Context()))
		must.Succeed(s.t, transactional.Flush(s.t.Context()))
		must.Succeed(s.t, transactional.EndTransaction(s.t.Context(), kgo.TryCommit))
		time.Sleep(time.Second)
		s.expect("consume -t shop.orders -e -p 0", 0, "a b c")
		s.expect("consume -t shop.orders -e -p 1 --isolation-level read_committed", 0, "a b c")
	})
}

func TestLimitsAboveTheVolumeWarn(t *testing.T) {
	play(t, single, func(s *site) {
		s.Volume(testcluster.Data).Server.SetLimits(vfs.Limits{Bytes: 64 * mib})
		s.setLimit("shop", 40*mib)
		time.Sleep(15 * time.Second)
		s.expect("status", 0, "!add up to more")
		s.setLimit("billing", 40*mib)
		time.Sleep(heartbeats)
		s.expect("status", 0, "add up to more than the 67.1 MB")
	})
}
