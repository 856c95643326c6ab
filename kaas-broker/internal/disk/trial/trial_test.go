package trial_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	peerv1 "github.com/kaas-rs/kaas/kaas-broker/internal/base/proto/kaas/peer/v1"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

const (
	joining  = 20 * time.Second
	interval = 3 * time.Minute
)

var reasons = map[lie]string{
	cachedClaims: "does not notice", sharedMkdir: "both made the same directory", cachedListing: "does not see data", ignoredSync: "does not see data",
}

func TestSoundVolumePassesAgainAndAgain(t *testing.T) {
	play(t, func(c *cluster) {
		var reads atomic.Int64
		c.network = func(from int32, r *peerv1.StepRequest, delivered bool) error {
			if from == 2 && r.GetNode() == 0 && r.GetStep() == peerv1.TrialStep_TRIAL_STEP_READ && delivered {
				reads.Add(1)
			}
			return nil
		}
		c.start(0, c.mount(), c.mount(), c.mount())
		time.Sleep(3*interval + joining)
		c.expectRefused("[]", "")
		c.expectClean()
		if reads.Load() != 4 {
			t.Errorf("broker 2 has run %d trials with the controller, want 4", reads.Load())
		}
	})
}

func TestUnsafeFileSystemIsRefusedByAll(t *testing.T) {
	for lie, reason := range reasons {
		play(t, func(c *cluster) {
			for node := range 3 { // the last one joins brokers that have refused already
				c.start(node, &liar{FS: c.mount(), lie: lie})
				time.Sleep(joining)
			}
			c.expectRefused("[0 1 2]", reason)
			if lie != cachedListing { // which hides from the cleanup what there is to remove
				c.expectClean()
			}
		})
	}
}

func TestOneUnsafeMountIsRefusedByItsBroker(t *testing.T) {
	testtier.Change(t)
	for lie, reason := range reasons {
		for bad := range 3 {
			play(t, func(c *cluster) {
				mounts := []vfs.FS{c.mount(), c.mount(), c.mount()}
				mounts[bad] = &liar{FS: mounts[bad], lie: lie}
				c.start(0, mounts...)
				time.Sleep(3 * interval)
				c.expectRefused(fmt.Sprint([]int{bad}), reason)
			})
		}
	}
}

// Direct reads get past an old page, but on FUSE not far past an old size.
func TestMountThatKeepsAnOldSizeIsRefused(t *testing.T) {
	always := func() bool { return true }
	for want, policy := range map[string]fileserver.Policy{"[0 1]": {OldSize: always}, "[]": {OldPage: always}} {
		play(t, func(c *cluster) {
			c.server = fileserver.New(policy)
			c.start(0, c.mount(), c.mount())
			time.Sleep(joining)
			c.expectRefused(want, "write-back cache")
		})
	}
}

func TestAnotherDirectoryIsRefused(t *testing.T) {
	play(t, func(c *cluster) {
		c.start(0, c.mount(), c.mount(), vfs.NewMem(0))
		time.Sleep(joining)
		c.expectRefused("[2]", "does not list a directory")
	})
}

// Brokers on one machine share its caches, and pass with each other.
func TestBrokersOfTwoMachinesDoNotBothStay(t *testing.T) {
	play(t, func(c *cluster) {
		machines := []vfs.FS{&liar{FS: c.mount(), lie: cachedClaims}, &liar{FS: c.mount(), lie: cachedClaims}}
		c.start(0, machines[0], machines[1], machines[0], machines[1])
		time.Sleep(joining)
		var serving [2]bool
		for node, b := range c.brokers {
			serving[node%2] = serving[node%2] || b.refused.Load() == nil
		}
		if serving[0] && serving[1] {
			t.Error("both machines use the volume")
		}
	})
}

func TestRollingRestartWithCorrectedMounts(t *testing.T) {
	play(t, func(c *cluster) {
		c.start(0, &liar{FS: c.mount(), lie: cachedClaims}, &liar{FS: c.mount(), lie: cachedClaims})
		time.Sleep(joining)
		c.expectRefused("[0 1]", reasons[cachedClaims])
		c.start(1, c.mount())
		time.Sleep(2 * interval)
		c.expectRefused("[0]", reasons[cachedClaims])
	})
}

func TestLocalProbeIsRepeated(t *testing.T) {
	play(t, func(c *cluster) {
		mount := faultfs.NewStale(c.mount(), vfs.CheckStatx)
		c.start(0, mount)
		time.Sleep(interval + joining)
		c.expectRefused("[]", "")
		mount.Set(faultfs.Trash)
		time.Sleep(interval)
		c.expectRefused("[0]", "cannot fence")
	})
}

// Each kind of call fails or hangs, before or after its effect, in every trial.
func TestFailedCallsAreNoVerdict(t *testing.T) {
	testtier.Change(t)
	faults := []error{syscall.ENOENT, syscall.ESTALE, syscall.EIO, syscall.ENOSPC, syscall.EEXIST, nil}
	for kind := vfs.OpOpenDir; kind <= vfs.OpCloseFile; kind++ {
		for _, fault := range faults {
			for _, after := range []bool{false, true} {
				play(t, func(c *cluster) {
					c.start(0, c.mount(), faultfs.NewFault(c.mount(), func(op vfs.Op) error {
						if op.Kind != kind || op.After != after {
							return nil
						}
						if fault == nil {
							time.Sleep(2 * time.Minute)
						}
						return fault
					}))
					time.Sleep(interval + joining)
					c.expectRefused("[]", "")
					if t.Failed() {
						t.Fatalf("%v fails with %v, after = %t", kind, fault, after)
					}
				})
			}
		}
	}
}

// At one step of every trial the request or its answer is lost, the caller freezes until the trial
// has expired, or the file server crashes.
func TestInterruptedTrialsAreNoVerdict(t *testing.T) {
	testtier.Change(t)
	for name, interrupt := range map[string]func(c *cluster) error{
		"lost":   func(*cluster) error { return errors.New("connection reset") },
		"frozen": func(*cluster) error { time.Sleep(90 * time.Second); return nil },
		"crash":  func(c *cluster) error { c.server.Crash(func(fileserver.Change) bool { return false }); return nil },
	} {
		for step := peerv1.TrialStep_TRIAL_STEP_STATUS; step <= peerv1.TrialStep_TRIAL_STEP_END; step++ {
			for _, when := range []bool{false, true} {
				play(t, func(c *cluster) {
					c.network = func(_ int32, r *peerv1.StepRequest, delivered bool) error {
						if r.GetStep() == step && delivered == when {
							return interrupt(c)
						}
						return nil
					}
					c.start(0, c.mount(), c.mount())
					time.Sleep(2 * interval)
					c.expectRefused("[]", "")
					if t.Failed() {
						t.Fatalf("%s at %v, delivered = %t", name, step, when)
					}
				})
			}
		}
	}
}

func TestCrashesBetweenCallsAreNoVerdict(t *testing.T) {
	for seed := range uint64(50) {
		play(t, func(c *cluster) {
			var mu sync.Mutex
			random := rand.New(rand.NewPCG(seed, 0))
			crash := func(vfs.Op) error {
				mu.Lock()
				defer mu.Unlock()
				if random.IntN(40) == 0 {
					c.server.Crash(func(fileserver.Change) bool { return random.IntN(2) == 0 })
				}
				return nil
			}
			c.start(0, faultfs.NewFault(c.mount(), crash), faultfs.NewFault(c.mount(), crash))
			time.Sleep(interval - time.Second)
			c.expectRefused("[]", "")
		})
	}
}

func TestTrialOfDeadBrokersIsRemoved(t *testing.T) {
	play(t, func(c *cluster) {
		if err := c.mount().MkdirAll(".kaas-trials/trial.dead/claim"); err != nil {
			t.Fatal(err)
		}
		c.start(0, c.mount())
		time.Sleep(3*interval + joining)
		c.expectClean()
	})
}

func TestMalformedStepsAreRefused(t *testing.T) {
	play(t, func(c *cluster) {
		c.start(0, c.mount())
		const prepare = peerv1.TrialStep_TRIAL_STEP_PREPARE
		for name, r := range map[string]*peerv1.StepRequest{
			"another broker": {Node: 1, Volume: "v", Trial: "trial.a", Step: prepare},
			"unknown volume": {Volume: "w", Trial: "trial.a", Step: prepare},
			"another name":   {Volume: "v", Trial: "orders", Step: prepare},
			"a path":         {Volume: "v", Trial: "trial.a/../../orders", Step: prepare},
			"out of order":   {Volume: "v", Trial: "trial.b", Step: peerv1.TrialStep_TRIAL_STEP_CHECK},
			"unknown step":   {Volume: "v", Trial: "trial.b", Step: 99},
		} {
			if _, err := c.brokers[0].Step(c.ctx, r); err == nil {
				t.Errorf("%s: no error", name)
			}
		}
		c.expectClean()
	})
}
