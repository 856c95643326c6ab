package usage_test

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/must"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// expectNoWrite tries all brokers for a while.
func (s *site) expectNoWrite(d time.Duration) {
	s.t.Helper()
	for began := time.Now(); time.Since(began) < d; time.Sleep(200 * time.Millisecond) {
		for _, p := range s.Processes() {
			for partition := range int32(3) {
				if p.Lives() && s.send(p.Node, "shop.orders", partition, 1, time.Now()) == nil {
					s.t.Fatalf("broker %d accepts a record after %v", p.Node, time.Since(began))
				}
			}
		}
	}
}

func TestNewControllerFreesATeamOnlyWithAllSizes(t *testing.T) {
	play(t, three, func(s *site) {
		// Only its files tell the size of the soft-deleted topic, and a limit this low does not purge it.
		s.do("topics create shop.orders -p 3")
		s.fill("shop.deleted", 500*kib)
		s.do("topics delete shop.deleted")
		s.fill("shop.live", 400*kib)
		time.Sleep(heartbeats) // without that size, the limit would purge the soft-deleted topic
		s.setLimit("shop", 300*kib)
		s.expectFull("shop.orders", true)
		var unreadable []testcluster.Fault
		for _, p := range s.Processes() {
			unreadable = append(unreadable, p.Mount(testcluster.Data).FailCalls(syscall.EIO, func(op vfs.Op) bool {
				return strings.Contains(op.Path+op.Name, "shop.deleted")
			}))
		}
		heal := s.Inject(testcluster.All(unreadable...))
		s.Process(s.Controller()).Kill()
		s.expectNoWrite(15 * time.Second)
		s.setLimit("shop", 800*kib) // above the sizes that the new controller has
		s.expectNoWrite(10 * time.Second)
		s.expect("topics list --deleted", 0, "shop.deleted")
		heal()
		time.Sleep(45 * time.Second)
		s.expectFull("shop.orders", false)
		s.expect("topics list --deleted", 0, "!shop.deleted")
	})
}

func TestTeamStaysFullWhilePartitionsMove(t *testing.T) {
	play(t, testcluster.Options{Brokers: 3, Volumes: []string{"bulk"}}, func(s *site) {
		s.overfill()
		stop := s.every(time.Hour, func(int) { s.expectNoWrite(20 * time.Second) })
		s.do("volumes move shop.big bulk", "volumes move shop.big default", "brokers drain 1", "brokers undrain 1", "brokers drain 2")
		stop()
		s.expectFull("shop.orders", true)
		s.setLimit("shop", 1300*kib) // no copy counts twice
		s.expectFull("shop.orders", false)
	})
}

func TestLimitOutlastsARestartOfAllBrokers(t *testing.T) {
	inBothModes(t, func(s *site) {
		s.overfill()
		for _, p := range s.Processes() {
			p.Kill()
		}
		s.Revive()
		time.Sleep(20 * time.Second)
		s.expectFull("shop.orders", true)
	})
}

// A broker without limits reports no sizes and sends no sums, like one of an earlier release.
func TestBrokersWithoutLimits(t *testing.T) {
	var earlier atomic.Int32
	o := testcluster.Options{Brokers: 2, Adjust: func(p *testcluster.Process, o *broker.Options) {
		if int(earlier.Load()) == p.Node {
			o.TopicLimit = nil
		}
	}}
	play(t, o, func(s *site) {
		current, old := s.Controller(), 3-s.Controller()
		earlier.Store(int32(old))
		testcluster.During(time.Second, s.Crash(old))
		time.Sleep(20 * time.Second)
		s.do("topics create shop.orders -p 2")
		on := map[int]int32{s.leader("shop.orders", 0): 0, s.leader("shop.orders", 1): 1}
		must.Succeed(s.t, s.write("shop.orders", on[old], 600*kib))
		must.Succeed(s.t, s.write("shop.orders", on[old], 600*kib))
		time.Sleep(40 * time.Second)
		if err := s.write("shop.orders", on[current], 1); !isFull(err) {
			s.t.Fatalf("the partition of the earlier release does not count: %v", err)
		}

		testcluster.During(20*time.Second, s.Process(current).Freeze)
		time.Sleep(15 * time.Second)
		if s.Controller() != old || !s.lists(declare.TeamFull) {
			s.t.Fatalf("the controller is %d, with the problems %+v", s.Controller(), s.Problems())
		}
		s.setLimit("shop", 4*mib)
		s.expectFull("shop.orders", false)
	})
}
