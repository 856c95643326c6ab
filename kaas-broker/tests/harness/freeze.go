package harness

import (
	"syscall"
	"testing"
)

// Freeze stops the broker's process as it is, in whatever it is doing: a machine that hangs, a
// container that is paused.
func (b *Broker) Freeze(t testing.TB) {
	t.Helper()
	b.checkOpacity(t) // it may be killed, or leave by itself, before it can be asked again
	b.frozen.Store(true)
	b.freezable(t).freeze(t)
}

// Thaw lets a frozen broker go on.
func (b *Broker) Thaw(t testing.TB) {
	t.Helper()
	b.freezable(t).thaw(t)
	b.frozen.Store(false)
}

func (b *Broker) freezable(t testing.TB) freezable {
	t.Helper()
	process, is := b.process.(freezable)
	if !is {
		t.Skip("freezes the process of kaas")
	}
	return process
}

func (k *kaas) freeze(t testing.TB) { k.send(t, syscall.SIGSTOP) }

func (k *kaas) thaw(t testing.TB) { k.send(t, syscall.SIGCONT) }

func (k *kaas) send(t testing.TB, signal syscall.Signal) {
	t.Helper()
	if err := k.Signal(signal); err != nil {
		t.Errorf("%v: %v", signal, err)
	}
}
