package volumes_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-broker/internal/disk/fitness"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// fault is applied to a call; left is how long the fault still lasts.
type fault func(op vfs.Op, left time.Duration) error

func fail(err error) fault { return func(vfs.Op, time.Duration) error { return err } }

func hang(_ vfs.Op, left time.Duration) error { time.Sleep(left); return nil }

func delay(d time.Duration) fault {
	return func(vfs.Op, time.Duration) error { time.Sleep(d); return nil }
}

func onSyncs(f fault) fault {
	return func(op vfs.Op, left time.Duration) error {
		if op.Kind != vfs.OpSync {
			return nil
		}
		return f(op, left)
	}
}

// monitored runs a pool, and returns the state of one of its volumes. cycle starts a fault there that
// is on for a part of each period, until total has passed.
func monitored(t *testing.T, name string) (state func() fitness.Volume, cycle func(f fault, on, period, total time.Duration)) {
	var hook atomic.Pointer[vfs.Hook]
	faulty := faultfs.NewFault(vfs.NewMem(0), func(op vfs.Op) error {
		if h := hook.Load(); h != nil && !op.After {
			return (*h)(op)
		}
		return nil
	})
	m := newMachine()
	if m.probeFile = ".probe"; name == "default" {
		m.data = faulty
	} else {
		m.mount("/"+name, faulty)
	}
	p, _ := m.start(t, true)
	time.Sleep(time.Minute + 100*time.Millisecond)
	state = func() fitness.Volume {
		all := p.States()
		return all[slices.IndexFunc(all, func(v fitness.Volume) bool { return v.Name == name })]
	}
	return state, func(f fault, on, period, total time.Duration) {
		began := time.Now()
		hook.Store(new(vfs.Hook(func(op vfs.Op) error {
			if since := time.Since(began); since < total && since%period < on {
				return f(op, on-since%period)
			}
			return nil
		})))
	}
}

func TestOneOutageEndsWithItsCause(t *testing.T) {
	for name, tc := range map[string]struct {
		fault fault
		lasts time.Duration
		want  fitness.State
	}{
		"ENOENT":   {fail(syscall.ENOENT), time.Minute, fitness.Dead},
		"ENOTCONN": {fail(syscall.ENOTCONN), time.Minute, fitness.Dead},
		"ESTALE":   {fail(syscall.ESTALE), time.Minute, fitness.Dead},
		"EACCES":   {fail(syscall.EACCES), time.Minute, fitness.Dead},
		"EIO":      {fail(syscall.EIO), time.Minute, fitness.Dead},
		"ENOENT for names only": {func(op vfs.Op, _ time.Duration) error {
			if op.Name != "" {
				return syscall.ENOENT
			}
			return nil
		}, time.Minute, fitness.Dead},
		"EIO for a moment":     {fail(syscall.EIO), 3 * time.Second, fitness.Failing},
		"EIO for syncs":        {onSyncs(fail(syscall.EIO)), time.Minute, fitness.Failing},
		"a soft mount timeout": {fail(syscall.ETIMEDOUT), time.Minute, fitness.Failing},
		"no file descriptors":  {fail(syscall.EMFILE), time.Minute, fitness.Healthy},
		"calls hang":           {hang, time.Minute, fitness.Hanging},
		"20 ms a call":         {delay(20 * time.Millisecond), time.Minute, fitness.Healthy},
		"200 ms a call":        {delay(200 * time.Millisecond), time.Minute, fitness.Slow},
		"500 ms a call":        {delay(500 * time.Millisecond), time.Minute, fitness.Slow},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				state, cycle := monitored(t, "default")
				cycle(tc.fault, tc.lasts, time.Hour, time.Hour)
				time.Sleep(tc.lasts - time.Millisecond)
				if v := state(); v.State != tc.want {
					t.Errorf("%+v, want state %d", v, tc.want)
				}
				time.Sleep(30 * time.Second)
				if v := state(); v.State != fitness.Healthy || v.Probe.Latency > time.Millisecond || v.Probe.Streak == 0 {
					t.Errorf("after the mount has recovered: %+v", v)
				}
			})
		})
	}
}

func TestRecurringFaultCountsByItsShareOfTheTime(t *testing.T) {
	faults := map[string]fault{
		"hang": hang, "hang of syncs": onSyncs(hang), "ENOTCONN": fail(syscall.ENOTCONN), "EROFS": onSyncs(fail(syscall.EROFS)),
	}
	for name, f := range faults {
		for i, c := range [][2]int{{8, 14}, {3, 5}, {3, 11}, {20, 24}, {7, 40}, {12, 90}} {
			on, period, volume := time.Duration(c[0])*time.Second, time.Duration(c[1])*time.Second, []string{"default", "a"}[(i+len(name))%2]
			t.Run(fmt.Sprint(name, " for ", on, " of ", period, " on ", volume), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					state, cycle := monitored(t, volume)
					cycle(f, on, period, 4*time.Minute)
					time.Sleep(2 * time.Minute)
					for range 120 {
						v := state()
						reported := v.State == fitness.Dead || v.Probe.Lost >= evidence.Tolerated
						if v.State == fitness.Healthy || !reported {
							t.Fatalf("a good moment has cleared it: %+v", v)
						}
						time.Sleep(time.Second)
					}
					time.Sleep(5 * time.Minute)
					if v := state(); v.State != fitness.Healthy {
						t.Errorf("five minutes after the fault: %+v", v)
					}
				})
			})
		}
	}
}

func TestRareFaultIsTolerated(t *testing.T) {
	for _, f := range []fault{hang, fail(syscall.EIO)} {
		synctest.Test(t, func(t *testing.T) {
			state, cycle := monitored(t, "default")
			cycle(f, 2*time.Second, 2*time.Minute, time.Hour)
			time.Sleep(time.Minute)
			for range 5 {
				if v := state(); v.State != fitness.Healthy || v.Probe.Latency >= 50*time.Millisecond {
					t.Errorf("%+v", v)
				}
				time.Sleep(2 * time.Minute)
			}
		})
	}
}

func TestBrokersWriteAtTheSameTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(2300 * time.Millisecond)
		_, cycle := monitored(t, "default")
		var writes atomic.Int32
		cycle(onSyncs(func(vfs.Op, time.Duration) error {
			if now := time.Now(); now.Truncate(5 * evidence.Round).Equal(now) {
				writes.Add(1)
			}
			return nil
		}), time.Hour, time.Hour, time.Hour)
		if time.Sleep(60 * evidence.Round); writes.Load() != 12 {
			t.Errorf("%d writes at multiples of five rounds", writes.Load())
		}
	})
}
