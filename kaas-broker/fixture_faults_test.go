package broker_test

import (
	"errors"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var errUnreachable = errors.New("the file server is unreachable")

// unreachable is a hook that fails every call.
func unreachable(vfs.Op) error { return errUnreachable }

func anyCall(vfs.Op) bool { return true }

// disturb calls a hook before and after each file call of some brokers, in place of the previous
// hook. Unlike a fault of testcluster, it also applies to their next processes.
func (f *fixture) disturb(hook vfs.Hook, nodes ...*node) {
	for _, n := range nodes {
		f.faults[n.process.Node].Store(&hook)
	}
}

// heal ends disturb.
func (f *fixture) heal(n *node) { f.faults[n.process.Node].Store(nil) }

func (f *fixture) followFaults(p *testcluster.Process) {
	for _, m := range p.Mounts() {
		m.Intercept(func(op vfs.Op) error {
			hook := f.faults[p.Node].Load()
			if hook == nil || p.Killed() {
				return nil
			}
			return (*hook)(op)
		})(true)
	}
}

// block makes the matching file calls of some brokers wait until d has passed.
func (f *fixture) block(d time.Duration, match func(vfs.Op) bool, nodes ...*node) {
	until := time.Now().Add(d)
	f.disturb(func(op vfs.Op) error {
		if !op.After && match(op) {
			time.Sleep(time.Until(until))
		}
		return nil
	}, nodes...)
	f.blocked.Go(func() { time.Sleep(d) })
}

// cut blocks both directions between two brokers, until mend is called.
func (f *fixture) cut(a, b *node) {
	ends := link(a.process.IP, b.process.IP)
	if f.cuts[ends] == nil {
		f.cuts[ends] = f.Inject(f.CutLinks(func(from, to testcluster.Host) bool { return link(from.IP, to.IP) == ends }))
	}
}

func (f *fixture) mend(a, b *node) {
	ends := link(a.process.IP, b.process.IP)
	f.cuts[ends]()
	delete(f.cuts, ends)
}

func link(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// cutOff cuts a broker from the others, which it returns.
func (f *fixture) cutOff(n *node) (others []*node) {
	others = without(f.nodes, n)
	for _, other := range others {
		f.cut(n, other)
	}
	return others
}

// cutNext cuts the next process of a node from some brokers, before it starts.
func (f *fixture) cutNext(id int, from ...*node) {
	for _, n := range from {
		f.Inject(testcluster.All(f.Cut(id, n.process.Node), f.Cut(n.process.Node, id)))
	}
}
