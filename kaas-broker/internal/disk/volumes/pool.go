package volumes

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var (
	// ErrUnknown means that the configuration of this broker names no such volume.
	ErrUnknown = errors.New("unknown volume")
	// ErrOffline means that the volume cannot be used now. It is opened as soon as it can.
	ErrOffline = errors.New("volume cannot be used")
)

// Pool is the volumes of this broker. It is safe for concurrent use.
type Pool struct {
	members  []config.Volume
	options  Options
	monitors []*monitor
	started  atomic.Pointer[time.Time] // of Run; nil before

	recoveries atomic.Int64

	mu       sync.Mutex
	states   map[string]state
	refused  map[string]error // see Refuse
	watchers map[*watcher]struct{}
	opened   []vfs.FS // closed by Close; partitions may use those of volumes that were replaced
}

// state is what is known of a volume.
type state struct {
	volume  *storage.Volume // the last one that was open; nil before the first time
	offline error           // why it cannot be used now; nil when it can
}

type watcher struct{ notify chan<- struct{} }

// errNotOpened is the error of a volume before the first attempt to open it.
var errNotOpened = errors.New("it is being opened")

// Only returns a pool of one volume, the default one.
func Only(path string, v *storage.Volume) *Pool {
	return Fixed([]config.Volume{{Name: assignment.DefaultVolume, Path: path}}, map[string]*storage.Volume{assignment.DefaultVolume: v})
}

// Fixed returns a pool that opens no volumes itself. open has the usable volumes, including the
// default one. Replace changes them.
func Fixed(members []config.Volume, open map[string]*storage.Volume) *Pool {
	p := &Pool{members: members, states: make(map[string]state), refused: make(map[string]error), watchers: make(map[*watcher]struct{})}
	p.started.Store(&time.Time{}) // no volume is being opened
	for _, m := range members {
		p.states[m.Name] = state{offline: errNotOpened}
		if v := open[m.Name]; v != nil {
			p.states[m.Name] = state{volume: v}
		}
	}
	return p
}

// Members are the configured volumes, the default one first. The caller must not modify them.
func (p *Pool) Members() []config.Volume { return p.members }

// Member finds a volume by its name.
func (p *Pool) Member(name string) (config.Volume, bool) {
	for _, m := range p.members {
		if m.Name == name {
			return m, true
		}
	}
	return config.Volume{}, false
}

// Volume returns an open volume without waiting for it. Errors: ErrUnknown; ErrOffline, with the
// cause.
func (p *Pool) Volume(name string) (*storage.Volume, error) {
	if err := p.Refusal(name); err != nil {
		return nil, err
	}
	return p.Mounted(name)
}

// Mounted is Volume, but also returns a volume that was refused.
func (p *Pool) Mounted(name string) (*storage.Volume, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, known := p.states[name]
	switch {
	case !known:
		return nil, fmt.Errorf("%w: %s", ErrUnknown, name)
	case s.offline != nil:
		return nil, fmt.Errorf("%w: %s: %w", ErrOffline, name, s.offline)
	default:
		return s.volume, nil
	}
}

// Default is the volume that every cluster has. It is always open.
func (p *Pool) Default() *storage.Volume {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.states[assignment.DefaultVolume].volume
}

// Replace sets the state of a volume: open as v, or offline with a cause. It wakes the watchers if
// the state has changed.
func (p *Pool) Replace(name string, v *storage.Volume, offline error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.states[name]
	if offline != nil {
		v = before.volume // it may come back as it was
	}
	p.states[name] = state{volume: v, offline: offline}
	if before.volume == v && (before.offline == nil) == (offline == nil) && isUnopened(before.offline) == isUnopened(offline) {
		return
	}
	p.notifyLocked()
}

// Recoveries counts how often a volume has accepted a write after errors. Each wakes the watchers.
func (p *Pool) Recoveries() int64 { return p.recoveries.Load() }

func (p *Pool) noteRecovery() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recoveries.Add(1)
	p.notifyLocked()
}

func (p *Pool) notifyLocked() {
	for w := range p.watchers {
		select {
		case w.notify <- struct{}{}:
		default: // a wake-up is already pending
		}
	}
}

// Watch sends to ch whenever a volume comes online, goes offline or is replaced. It never blocks,
// so give ch a buffer of one. stop ends the watch; ch is never closed.
func (p *Pool) Watch(ch chan<- struct{}) (stop func()) {
	w := &watcher{notify: ch}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchers[w] = struct{}{}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.watchers, w)
	}
}
