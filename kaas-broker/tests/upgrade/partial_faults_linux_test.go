package upgrade

import (
	"slices"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// lastWithRelay is v0.0.6. Its brokers judge their own network, and route around a broken link.
const lastWithRelay = "a48f640"

// partialFault is a fault of one broker. It lasts for the first part of each period.
type partialFault struct {
	name       string
	on, period time.Duration
	mounted    bool // the sick broker has a mount of its own
	fault      func(*mixedCluster) (set func(on bool))
}

const steady = 10 * time.Second

var partialFaults = []partialFault{
	{"it freezes", 5 * time.Second, 14 * time.Second, false, func(m *mixedCluster) func(bool) {
		return either(func() { m.sick.Freeze(m.t) }, func() { m.sick.Thaw(m.t) })
	}},
	{"it crashes", 3 * time.Second, 14 * time.Second, false, func(m *mixedCluster) func(bool) {
		return either(func() { m.sick.Kill(m.t) }, func() { m.sick.Resume(m.t) })
	}},
	{"its mount hangs", 8 * time.Second, 14 * time.Second, true, func(m *mixedCluster) func(bool) {
		return either(m.filer.Freeze, m.filer.Thaw)
	}},
	{"its mount is dead", steady, steady, true, func(m *mixedCluster) func(bool) {
		return either(m.filer.Kill, func() {})
	}},
	{"it does not reach a follower", steady, steady, false, func(m *mixedCluster) func(bool) {
		return m.cut(m.groupOf(m.sick), m.peerAddress(m.follower))
	}},
	{"a follower does not reach it", steady, steady, false, func(m *mixedCluster) func(bool) {
		return m.cut(m.groupOf(m.follower), m.peerAddress(m.sick))
	}},
	{"it does not reach the controller", steady, steady, false, func(m *mixedCluster) func(bool) {
		return m.cut(m.groupOf(m.sick), m.peerAddress(m.controller))
	}},
	{"clients do not reach it", steady, steady, false, func(m *mixedCluster) func(bool) {
		cut := m.cut(clientGroup, m.sick.Bootstrap())
		return either(func() {
			cut(true)
			m.drain(m.sick)
		}, func() { cut(false) })
	}},
}

func either(begin, end func()) func(on bool) {
	return func(on bool) {
		if on {
			begin()
		} else {
			end()
		}
	}
}

// TestPartialFaultsInAMixedCluster gives a follower a fault that it does not recover from. Either the
// active controller or that follower runs v0.0.6, and the other two brokers run this build.
func TestPartialFaultsInAMixedCluster(t *testing.T) {
	testtier.Nightly(t)
	harness.NeedKaas(t)
	releases := harness.Releases(t)
	released := releases[slices.IndexFunc(releases, func(r harness.Release) bool { return r.String() == lastWithRelay })].Binary(t)
	if !inOwnNamespaces(t) {
		return
	}
	current := harness.Binary(t)
	for role, binaries := range map[string][3]string{
		"old controller": {released, current, current},
		"old follower":   {current, released, current},
	} {
		for _, f := range partialFaults {
			t.Run(role+" and "+f.name, func(t *testing.T) {
				t.Parallel()
				f.play(startMixedCluster(t, binaries, f.mounted))
			})
		}
	}
}

// play wants the clients to be served promptly for two whole periods, while the fault goes on.
func (f partialFault) play(m *mixedCluster) {
	clients := startService(m.t, m.Bootstrap())
	set, began := f.fault(m), time.Now()
	deadline := began.Add(harness.ScaleTimeout(4 * time.Minute))
	set(true)
	defer set(false)
	noticed := false
	for {
		time.Sleep(f.on)
		client, since := clients.lastWait()
		noticed = noticed || since.After(began) || m.Problems() != nil
		if noticed && time.Since(since) >= 2*f.period && time.Since(began) >= 2*f.period {
			m.t.Logf("the last long wait ended %v after the fault began", max(0, since.Sub(began)).Round(time.Second))
			return
		}
		if time.Now().After(deadline) {
			m.t.Fatalf("the fault has had an effect: %v; %q has waited %v ago; problems: %v", noticed, client, time.Since(since), m.Problems())
		}
		if f.on < f.period {
			set(false)
			time.Sleep(f.period - f.on)
			set(true)
		}
	}
}
