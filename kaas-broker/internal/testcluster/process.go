package testcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

var errKilled = errors.New("the process was killed")

// Process is one process of a broker. Once it is killed, nothing that it does has an effect, and it
// does not learn the results of its last file calls.
type Process struct {
	Node int
	Name string // unique in its cluster
	IP   string

	cluster     *Cluster
	host        *memnet.Host
	mounts      []*Mount // in the order of Cluster.volumes
	cancel      context.CancelFunc
	broker      atomic.Pointer[broker.Broker]
	incarnation atomic.Int64  // 0 until it registers
	opened      chan struct{} // closed when broker.Open has succeeded
	ended       chan struct{}
	err         error // set before ended is closed

	mu       sync.Mutex
	changed  sync.Cond // when it is killed, or a freeze or a hang ends
	killed   bool
	freezes  int
	injected []error // into its file calls
}

// Address is that of the broker's listener.
func (p *Process) Address() string { return p.IP + ":9092" }

// Broker returns nil until the broker is open.
func (p *Process) Broker() *broker.Broker { return p.broker.Load() }

// AwaitOpen waits until the broker is open, or returns why the process has ended before that.
func (p *Process) AwaitOpen(ctx context.Context) error {
	select {
	case <-p.opened:
	case <-p.ended:
	case <-ctx.Done():
		return fmt.Errorf("broker %s is still starting: %w", p.Name, ctx.Err())
	}
	if p.Broker() == nil {
		return cmp.Or(p.err, context.Canceled)
	}
	return nil
}

// Mount returns the mount of a volume, which must exist.
func (p *Process) Mount(volume string) *Mount { return p.mounts[p.cluster.volumeIndex(volume)] }

// Mounts returns the mounts of all volumes.
func (p *Process) Mounts() []*Mount { return p.mounts }

// OnMounts applies a fault to all mounts.
func (p *Process) OnMounts(fault func(*Mount) Fault) Fault {
	var all []Fault
	for _, m := range p.mounts {
		all = append(all, fault(m))
	}
	return All(all...)
}

// Ended is closed when the process has ended.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Lives reports whether the process has neither been killed nor ended.
func (p *Process) Lives() bool {
	select {
	case <-p.ended:
		return false
	default:
		return !p.Killed()
	}
}

// Killed reports whether Kill or PowerOff was called.
func (p *Process) Killed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.killed
}

// Stop shuts the broker down as SIGTERM does, and returns its error.
func (p *Process) Stop() error {
	p.cancel()
	<-p.ended
	return p.err
}

// Terminate is Stop without waiting for the end.
func (p *Process) Terminate() { p.cancel() }

// Kill ends the process as SIGKILL does.
func (p *Process) Kill() {
	p.Disconnect()
	p.cancel()
}

// PowerOff kills the process, and loses some of what it has written and not synced.
func (p *Process) PowerOff() {
	p.Disconnect()
	for _, m := range p.mounts {
		m.client.PowerOff(p.cluster.survives)
	}
	p.cancel()
}

// Disconnect ends every effect of the process on the network and the volumes. Its broker then stops
// because its listeners have failed.
func (p *Process) Disconnect() {
	p.host.Kill() // first: no client may see the failures of its last calls
	p.mu.Lock()
	p.killed = true
	p.mu.Unlock()
	p.wake()
	p.cluster.network.relink()
}

// Freeze is a Fault that resembles SIGSTOP and SIGCONT: no file call begins or returns, and nothing
// passes the sockets. The timers of the process run on.
func (p *Process) Freeze(on bool) {
	p.mu.Lock()
	if on {
		p.freezes++
	} else {
		p.freezes--
	}
	p.mu.Unlock()
	p.wake()
	p.cluster.network.relink()
}

func (p *Process) isFrozen() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.freezes > 0 && !p.killed
}

// AwaitThaw waits while the process is frozen, and returns false if it is killed. It is for effects
// that pass neither a mount nor a socket.
func (p *Process) AwaitThaw() bool { return p.await(func() bool { return true }) }

// await is AwaitThaw that also waits for a condition. Call wake when that has changed.
func (p *Process) await(holds func() bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.killed && (p.freezes > 0 || !holds()) {
		p.changed.Wait()
	}
	return !p.killed
}

func (p *Process) wake() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.changed.Broadcast()
}

func (p *Process) noteInjected(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.injected, err) {
		p.injected = append(p.injected, err)
	}
}
