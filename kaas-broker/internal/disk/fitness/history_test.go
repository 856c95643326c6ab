package fitness_test

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-controller/active"
)

// write plays a sampled write.
func write(h *fitness.History, took time.Duration, err error) active.Probe {
	time.Sleep(took)
	c := fitness.Check{Write: err, Sampled: true}
	if err == nil {
		c.Latency = took
	}
	h.Checked(c)
	return h.Describe("v", fitness.Data, nil).Probe
}

func TestErrorsAfterATimeoutFormOneStreak(t *testing.T) {
	for _, timeout := range []time.Duration{time.Second, 6 * time.Second, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			var h fitness.History
			write(&h, timeout, syscall.EIO)
			if p := write(&h, timeout, syscall.EIO); !p.Failing || p.Streak != timeout {
				t.Errorf("two errors, each after %v: %+v", timeout, p)
			}
			write(&h, 5*time.Second, nil)
			if p := write(&h, timeout, syscall.EIO); p.Streak != 0 {
				t.Errorf("an error after a success: %+v", p)
			}
		})
	}
}

func TestNewBrokerReportsASlowdownNoEarlierThanOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running, started fitness.History
		for range 7 {
			write(&running, time.Millisecond, nil)
		}
		for i := range 7 {
			a, b := write(&running, time.Second, nil), write(&started, time.Second, nil)
			if (a.Latency == time.Second) != (b.Latency == time.Second) {
				t.Errorf("slow write %d: a running broker reports %v, and a new one %v", i, a.Latency, b.Latency)
			}
		}
	})
}

func TestFullVolumeIsNeitherFailingNorHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h fitness.History
		write(&h, time.Millisecond, nil)
		if p := write(&h, time.Millisecond, syscall.ENOSPC); p != (active.Probe{Volume: "v"}) {
			t.Errorf("%+v", p)
		}
	})
}

// The controller blames a failing broker only if another one has a streak of successes.
func TestBrokerWithNearlyTheSameErrorsIsNoEvidence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h fitness.History
		for range 6 {
			write(&h, time.Second, syscall.EIO)
			write(&h, time.Second, nil)
			write(&h, 10*time.Second, nil)
		}
		if p := write(&h, 10*time.Second, nil); p.Failing || p.Streak != 0 {
			t.Errorf("just below the threshold: %+v", p)
		}
	})
}

func TestSlowSyncsOfPartitionsMakeAVolumeSlow(t *testing.T) {
	var h fitness.History
	for i, sync := range []time.Duration{0, time.Minute, 0, 2 * time.Second, 2 * time.Second, 0, 2 * time.Second} {
		h.Checked(fitness.Check{Sampled: true, Latency: time.Millisecond, Sync: sync})
		if slow := h.Describe("v", fitness.Data, nil).State == fitness.Slow; slow != (i == 4 || i == 6) {
			t.Errorf("sample %d: slow is %t", i, slow)
		}
	}
}

func TestLatencyOfAThrottledProbeDoesNotAddToItsWaits(t *testing.T) {
	for latency, adds := range map[time.Duration]bool{90 * time.Millisecond: false, 110 * time.Millisecond: true} {
		synctest.Test(t, func(t *testing.T) {
			var h fitness.History
			var steady active.Probe
			for range 7 {
				steady = write(&h, latency, nil)
			}
			h.Waited(2*time.Second, 0)
			h.Waited(0, 0)
			if lost := write(&h, latency, nil).Lost; (lost > steady.Lost) != adds {
				t.Errorf("writes of %v lose %v, and with one pause %v", latency, steady.Lost, lost)
			}
		})
	}
}

func TestWaitsBehindOwnTransfersAreNoHangs(t *testing.T) {
	for queued, hanging := range map[time.Duration]bool{0: true, time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			var h fitness.History
			for range 60 {
				time.Sleep(time.Second)
				h.Waited(time.Second, queued)
				h.Waited(0, 0)
				write(&h, time.Millisecond, nil)
			}
			if v := h.Describe("v", fitness.Data, nil); (v.State == fitness.Hanging) != hanging {
				t.Errorf("with a queue of %v: %+v", queued, v)
			}
		})
	}
}
