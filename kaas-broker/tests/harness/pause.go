package harness

import (
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
)

// Pause stops the process of a broker in a virtual machine. Unlike with Freeze, the machine's kernel
// goes on: it accepts requests for the broker, renews its NFS lease and returns delegations.
func (b *Broker) Pause(t testing.TB) {
	t.Helper()
	b.frozen.Store(true)
	m := b.machine(t)
	m.rig.Do(t, "exec", m.name, "--", "killall", "-STOP", "kaas")
}

// Unpause ends Pause.
func (b *Broker) Unpause(t testing.TB) {
	t.Helper()
	m := b.machine(t)
	m.rig.Do(t, "exec", m.name, "--", "killall", "-CONT", "kaas")
	b.frozen.Store(false)
}

// Health returns the broker's report of /healthz.
func (b *Broker) Health() (report health.Report, err error) {
	err = b.process.(freezable).askHealth(&report)
	return report, err
}
