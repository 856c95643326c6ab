package statuspage

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// produce gives each broker so many bytes a second in the topic orders, for a number of samples.
func (c *fakeCluster) produce(samples int, rates ...int64) {
	for range samples {
		for i, b := range c.brokers {
			total := b.Counters().Topics["orders"].BytesIn + rates[i]*int64(sampleInterval.Seconds())
			b.count(Counters{Topics: map[string]Traffic{"orders": {BytesIn: total}}})
		}
		time.Sleep(sampleInterval)
		synctest.Wait()
	}
}

func expectLevel(t *testing.T, b *fakeBroker, samples int, ofBroker2 Series) {
	t.Helper()
	level, o := slices.Repeat(Series{300}, samples), get[overview](t, b, "overview")
	equal(t, fmt.Sprint("the cluster, on broker ", b.part.Node), o.BytesIn, level)
	equal(t, "the topic", get[tablePage[topicRow]](t, b, "topics").Rows[0].BytesIn, level)
	equal(t, "broker 2", o.Brokers[2].BytesIn, ofBroker2)
}

func TestSteadyTrafficStaysLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		c.start(t)
		c.produce(3, 100, 100, 100)

		// The page is first opened after the broker has stopped.
		stopped := c.brokers[2]
		stopped.stop()
		c.produce(2, 150, 150, 0)
		expectLevel(t, c.brokers[0], 5, Series{100, 100, 100, 0, 0})

		stopped.count(Counters{})
		stopped.start(t)
		c.produce(2, 100, 100, 100)
		for _, b := range c.brokers {
			expectLevel(t, b, 7, Series{100, 100, 100, 0, 0, 100, 100})
		}

		// A rolling restart, in which no broker misses a sample.
		for _, b := range c.brokers {
			b.stop()
			synctest.Wait()
			b.count(Counters{})
			time.Sleep(time.Nanosecond)
			b.start(t)
		}
		equal(t, "after a rolling restart", get[overview](t, c.brokers[0], "overview").BytesIn, slices.Repeat(Series{300}, 7))
	})
}

func TestMissedAnswersLeaveNoDipAndNoPeak(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ordersCluster()
		c.start(t)
		c.produce(1, 100, 100, 100)
		c.brokers[2].peer = http.NotFoundHandler()
		c.produce(2, 100, 100, 100)
		c.brokers[2].peer = nil
		c.produce(1, 100, 100, 100)
		expectLevel(t, c.brokers[0], 4, Series{100, 100, 100, 100})
	})
}

func TestOnlyWhatANewProcessHasCountedIsNew(t *testing.T) {
	var s sampler
	record := func(second int64, uptime time.Duration, bytes int64) {
		s.record(time.Unix(second, 0), reading{Uptime: uptime, Counters: Counters{Topics: map[string]Traffic{"t": {BytesIn: bytes}}}})
	}
	s.record(time.Unix(0, 0))
	record(5, time.Hour, 5000) // it has run for long before its first answer
	record(10, time.Hour, 5050)
	record(15, 2*time.Second, 6000) // a new process has already counted more than the old one
	equal(t, "rates", s.history().BytesIn, Series{0, 10, 1200})
}

func TestPageThatIsOffWithholdsItsCounters(t *testing.T) {
	handler := peerPort(&Page{Off: true})
	for _, path := range []string{string(partMethod), string(countersMethod), string(samplesMethod)} {
		equal(t, path, request(handler, path).Code, http.StatusNotFound)
	}
}

func TestOnlyTheLowestLiveBrokersKeepTheHistory(t *testing.T) {
	brokers := []assignment.Broker{{ID: 1}, {ID: 2, State: assignment.Fenced}, {ID: 3}, {ID: 4}, {ID: 5}, {ID: 6}}
	for self, want := range map[int32]int{1: 0, 4: 2, 5: keepers, 6: keepers} {
		equal(t, fmt.Sprint("keepers below broker ", self), len(otherKeepers(self, brokers)), want)
	}
}
