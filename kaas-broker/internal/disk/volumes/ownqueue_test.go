package volumes_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/evidence"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

// queuedMount makes each sync wait for all bytes that were written before it, at 1 MB/s.
type queuedMount struct {
	mu      sync.Mutex
	free    time.Time
	latency time.Duration
}

func (q *queuedMount) hook(op vfs.Op) error {
	q.mu.Lock()
	wait := max(time.Until(q.free), 0)
	if !op.After && (op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec) {
		q.free = time.Now().Add(wait + time.Duration(op.Size)*time.Microsecond)
	}
	wait += q.latency
	if q.mu.Unlock(); !op.After && op.Kind == vfs.OpSync {
		time.Sleep(wait)
	}
	return nil
}

func flood(t *testing.T, volume *storage.Volume) {
	t.Helper()
	engine, err := storage.NewEngine(storage.Options{})
	if err != nil {
		t.Fatal(err)
	}
	engine.SetIOLimits(250*time.Millisecond, 0)
	var producers sync.WaitGroup
	t.Cleanup(func() {
		producers.Wait()
		_ = engine.Close()
	})
	for i := range 8 {
		producers.Go(func() {
			log, err := engine.OpenLog(t.Context(), volume, fmt.Sprint(i))
			for value := make([]byte, 128<<10); err == nil; {
				_, err = log.Append(t.Context(), storage.Record{Value: value})
			}
			if context.Cause(t.Context()) == nil {
				t.Error(err)
			}
		})
	}
}

func TestOwnTransfersMakeNoSuspect(t *testing.T) {
	for latency, suspect := range map[time.Duration]bool{0: false, 150 * time.Millisecond: true} {
		synctest.Test(t, func(t *testing.T) {
			m, mount := newMachine(), &queuedMount{}
			remote := struct{ vfs.FS }{vfs.NewMem(0)}
			m.probeFile, m.data = ".probe", faultfs.NewFault(remote, mount.hook)
			p, _ := m.start(t, true)
			time.Sleep(time.Minute)
			mount.mu.Lock()
			mount.latency = latency
			mount.mu.Unlock()
			flood(t, usable(t, p, "default"))
			var most time.Duration
			for range 40 {
				time.Sleep(time.Second)
				most = max(most, p.States()[0].Probe.Lost)
			}
			v := p.States()[0]
			if (most >= evidence.Tolerated/2) != suspect || (v.Probe.Lost >= evidence.Tolerated) != suspect {
				t.Errorf("with a latency of %v, it reports a loss of up to %v: %+v", latency, most, v)
			}
			if v.Recent[0] < evidence.Tolerated {
				t.Errorf("other brokers are compared with a loss of only %v", v.Recent)
			}
		})
	}
}

func TestShortageOfCPUMakesNoSuspect(t *testing.T) {
	for latency, suspect := range map[time.Duration]bool{400 * time.Millisecond: false, 2 * time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			m := newMachine()
			m.cpu.Track(time.Now)
			mount := &queuedMount{}
			m.probeFile, m.data = ".probe", faultfs.NewFault(struct{ vfs.FS }{vfs.NewMem(0)}, mount.hook)
			p, _ := m.start(t, true)
			time.Sleep(time.Minute)
			mount.mu.Lock()
			mount.latency = latency
			mount.mu.Unlock()
			time.Sleep(2 * time.Minute)
			v := p.States()[0]
			if (v.Probe.Lost >= evidence.Tolerated) != suspect {
				t.Errorf("with a latency of %v, it reports %+v", latency, v)
			}
			if v.Recent[0] < evidence.Tolerated {
				t.Errorf("other brokers are compared with a loss of only %v", v.Recent)
			}
		})
	}
}
