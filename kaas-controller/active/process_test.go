package active_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/active"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
)

// flag is something that can be wrong with a broker.
type flag int

const (
	dead flag = iota
	frozen
	cut       // from the controller
	stalled   // its file calls hang
	unreached // by clients
	draining
	idle     // it takes nothing over
	finished // its directory heartbeat is gone
)

// process is one process of a broker.
type process struct {
	world *world
	hello active.Hello

	// world.mu guards these.
	flags   map[flag]bool
	volumes []string  // that it can use
	stood   time.Time // when its directory heartbeat stopped; zero: it continues
	session active.Member
	ended   error // why its last session ended
}

func (w *world) start(id int32, incarnation int64) *process {
	p := &process{
		world: w, flags: map[flag]bool{},
		hello: active.Hello{Node: id, Incarnation: incarnation, Peer: fmt.Sprintf("broker-%d:%d", id, incarnation)},
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.brokers[id], w.started = p, append(w.started, p)
	w.work.Go(p.run)
	return p
}

func (p *process) is(f flag) bool {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	return p.flags[f]
}

func (p *process) beats() bool { return !p.is(dead) && !p.is(frozen) && !p.is(stalled) }

func (p *process) set(f flag, on bool) {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	p.flags[f] = on
	switch still := p.flags[dead] || p.flags[frozen] || p.flags[stalled]; {
	case !still:
		p.stood = time.Time{}
	case p.stood.IsZero():
		p.stood = time.Now()
	}
}

// kill ends the process, and with it its connections.
func (p *process) kill() { p.end(true) }

// finish shuts it down cleanly.
func (p *process) finish() {
	p.set(finished, true)
	p.end(false)
}

func (p *process) end(reset bool) {
	p.set(dead, true)
	p.world.mu.Lock()
	session := p.session
	p.session = nil
	p.world.mu.Unlock()
	if session != nil && !p.is(cut) {
		session.Leave(reset)
	}
}

// run plays a broker: it applies the assignment, takes over its partitions, and reports them.
func (p *process) run() {
	applied := assignment.Empty()
	for !p.is(dead) {
		if row, _ := applied.Broker(p.hello.Node); row.Incarnation > p.hello.Incarnation {
			return // a newer process serves this node id
		}
		if p.is(frozen) || p.is(cut) {
			time.Sleep(20 * time.Millisecond)
			if !p.is(frozen) {
				applied = p.world.assignments.Current() // from the file
				p.take(applied)
			}
			continue
		}
		session := p.join()
		if session == nil {
			time.Sleep(20 * time.Millisecond)
			continue
		}
		session.Report(p.report(applied))
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
		next, err := session.Next(ctx, applied.Version)
		cancel()
		switch {
		case err == nil:
			applied = next
		case !errors.Is(err, context.DeadlineExceeded):
			p.world.mu.Lock()
			p.session, p.ended = nil, err
			p.world.mu.Unlock()
			if errors.Is(err, active.ErrReplaced) {
				return
			}
		}
		if !p.is(frozen) {
			p.take(applied)
		}
	}
}

func (p *process) join() active.Member {
	p.world.mu.Lock()
	session, ended := p.session, p.flags[dead]
	p.world.mu.Unlock()
	if session != nil || ended {
		return session
	}
	session, err := p.world.present().Join(p.hello)
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	if err != nil {
		p.ended = err
		return nil
	}
	if p.flags[dead] {
		session.Leave(true) // it was killed meanwhile
		return nil
	}
	p.session = session
	return session
}

func (p *process) report(applied *assignment.Assignment) active.Report {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	r := active.Report{
		Applied: applied.Version, Reached: !p.flags[unreached], Stalled: p.flags[stalled], Draining: p.flags[draining], Volumes: p.volumes,
	}
	for key, c := range p.world.claims {
		if c.holder == p {
			r.Led = append(r.Led, active.Led{Key: key, Epoch: c.epoch, Location: p.world.locations[key]})
		}
	}
	slices.SortFunc(r.Led, func(a, b active.Led) int {
		return cmp.Or(slices.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return r
}

// take claims what the assignment gives to this broker.
func (p *process) take(a *assignment.Assignment) {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	if p.flags[dead] || p.flags[stalled] || p.flags[idle] {
		return
	}
	eachRow(a, func(key assignment.Key, row assignment.Partition) {
		if c := p.world.claims[key]; row.Assigned == p.hello.Node && c.holder != p {
			p.world.claims[key] = claim{p, max(c.epoch, row.Epoch) + 1}
		}
	})
}
