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

func (q *queuedMount) delayFor(latency, length time.Duration) {
	q.mu.Lock()
	q.latency = latency
	q.mu.Unlock()
	time.Sleep(length)
}

func TestShortageOfCPUMakesNoSuspect(t *testing.T) {
	const short, long = 400 * time.Millisecond, 2 * time.Second
	// Steady delays raise the median write time. Occasional ones count as waits instead.
	for name, c := range map[string]struct {
		usual, worst time.Duration
		suspect      bool
	}{
		"steady and short":     {short, short, false},
		"steady and long":      {long, long, true},
		"occasional and short": {0, short, false},
		"occasional and long":  {0, long, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, mount := newMachine(), &queuedMount{}
			m.cpu.Track(time.Now)
			m.probeFile = ".probe"
			m.data = faultfs.NewFault(struct{ vfs.FS }{vfs.NewMem(0)}, mount.hook)
			p, _ := m.start(t, true)
			time.Sleep(time.Minute)
			for range 20 {
				mount.delayFor(c.worst, 3*time.Second)
				mount.delayFor(c.usual, 8*time.Second)
			}
			v := p.States()[0]
			if (v.Probe.Lost >= evidence.Tolerated) != c.suspect {
				t.Errorf("%s: it reports %+v", name, v)
			}
			if v.Recent[len(v.Recent)-1] < evidence.Tolerated {
				t.Errorf("%s: other brokers are compared with a loss of only %v", name, v.Recent)
			}
		})
	}
}
