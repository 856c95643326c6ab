package testcluster

import (
	"errors"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// Mount is a volume as one process sees it.
type Mount struct {
	Volume string

	process *Process
	client  *fileserver.Client
	files   vfs.FS
	hooks   rules[vfs.Hook]
	hangs   rules[func(vfs.Op) bool]
	slow    rules[time.Duration]
	hangAll Fault
}

func newMount(p *Process, v *Volume) *Mount {
	client := v.Server.Client(p.Name)
	m := &Mount{Volume: v.Name, process: p, client: client, files: client.Process(p.Name)}
	m.hangAll = m.HangCalls(func(vfs.Op) bool { return true })
	return m
}

// Intercept calls a hook before and after each call. The hook may sleep, or fail the call.
func (m *Mount) Intercept(hook vfs.Hook) Fault { return m.hooks.toggle(hook) }

// Fail fails the calls that a real mount would fail with an error: EROFS those that change
// something, ENOSPC and EDQUOT those that need space, and any other error all.
func (m *Mount) Fail(err error) Fault {
	return m.FailCalls(err, func(op vfs.Op) bool {
		switch {
		case errors.Is(err, syscall.EROFS):
			return op.Kind.Mutating()
		case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
			return slices.Contains([]vfs.OpKind{vfs.OpMkdir, vfs.OpCreate, vfs.OpWriteAt, vfs.OpWriteVec, vfs.OpExtend}, op.Kind)
		default:
			return true
		}
	})
}

// FailCalls fails the matching calls before they take effect.
func (m *Mount) FailCalls(err error, match func(vfs.Op) bool) Fault {
	return m.Intercept(func(op vfs.Op) error {
		if op.After || !match(op) {
			return nil
		}
		m.process.noteInjected(err)
		return err
	})
}

// Hang is a Fault during which no call begins or returns.
func (m *Mount) Hang(on bool) { m.hangAll(on) }

// HangCalls holds the matching calls until the fault ends.
func (m *Mount) HangCalls(match func(vfs.Op) bool) Fault {
	return All(m.hangs.toggle(match), func(bool) { m.process.wake() })
}

// Delay adds the same time to every call.
func (m *Mount) Delay(d time.Duration) Fault {
	return m.Intercept(func(op vfs.Op) error {
		if !op.After {
			time.Sleep(d)
		}
		return nil
	})
}

// Slow resembles an overloaded file server: a sync takes up to d longer, and other calls less.
func (m *Mount) Slow(d time.Duration) Fault { return m.slow.toggle(d) }

func (m *Mount) open() vfs.FS { return faultfs.NewFault(m.files, m.call) }

// call runs before and after each call of the file system.
func (m *Mount) call(op vfs.Op) (err error) {
	if !op.After {
		time.Sleep(m.latency(op))
	}
	m.noteIncarnation(op)
	for _, hook := range m.hooks.active() {
		if err = (*hook)(op); err != nil {
			break
		}
	}
	if !m.process.await(func() bool {
		return !slices.ContainsFunc(m.hangs.active(), func(match *func(vfs.Op) bool) bool { return (*match)(op) })
	}) {
		return errKilled
	}
	return err
}

func (m *Mount) latency(op vfs.Op) time.Duration {
	var slow time.Duration
	for _, d := range m.slow.active() {
		slow += *d
	}
	below := 500*time.Microsecond + slow/4
	switch op.Kind {
	case vfs.OpCloseClaim, vfs.OpCloseDir, vfs.OpCloseFile, vfs.OpSize, vfs.OpReadAt:
		return slow / 16
	case vfs.OpSync, vfs.OpSyncDir:
		below = 2*time.Millisecond + slow
	default:
	}
	return m.process.cluster.Chance(below, m.process.Name, m.Volume, op.Path, op.Name)
}

// noteIncarnation records the number under which a call has registered the process, if any.
func (m *Mount) noteIncarnation(op vfs.Op) {
	if op.Kind != vfs.OpMkdir || !op.After || op.Err != nil || op.Path != m.process.cluster.ClusterPath("incarnations") {
		return
	}
	if number, err := strconv.ParseInt(op.Name, 10, 64); err == nil {
		m.process.incarnation.Store(number + 1)
	}
}
