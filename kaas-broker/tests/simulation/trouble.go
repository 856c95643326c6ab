package simulation

import (
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Play runs a schedule and returns when all its troubles are over and each broker runs again.
func (c *Cluster) Play(s Schedule) {
	var work sync.WaitGroup
	began := time.Now()
	for _, t := range s {
		work.Go(func() {
			time.Sleep(t.Begin - time.Since(began))
			c.Happen(t)
		})
	}
	work.Wait()
	c.Revive()
}

// Happen begins a trouble and returns when it is over.
func (c *Cluster) Happen(t Trouble) {
	p := c.who(t.Node)
	if t.Node == Controller {
		c.Notef("the controller is %s", p.Name)
	}
	who := p.Name
	if t.Kind.aboutVolume() || t.Kind.isDamage() {
		who = t.subject()
	}
	c.Notef("%s: %s, for %v", who, t.Kind, t.For)
	switch t.Kind {
	case Kill:
		p.Kill()
		c.startAfter(t.For, p)
	case PowerOff:
		p.PowerOff()
		c.startAfter(t.For, p)
	case Stop:
		c.restart(p, t.For)
	case Replace:
		testcluster.During(t.For, func(frozen bool) {
			if p.Freeze(frozen); frozen {
				c.startAfter(t.For/2, p)
			}
		})
	case NoSpace, NoInodes, NoQuota:
		c.runOut(t)
	case CrashVolume:
		c.CrashServer(t.Volume)
	case DamageSegment, DamageJournal, DeleteJournal:
		c.damage(t)
	case MoveSome, DrainVolume:
		c.relocate(t)
	case RollingChange:
		for node := range c.Size() {
			c.restart(c.Process(node+1), t.For/10)
		}
	default:
		testcluster.During(t.For, c.fault(p, t))
	}
	c.Notef("%s: %s, over", who, t.Kind)
}

// fault returns the switch of a trouble that only begins and ends.
func (c *Cluster) fault(p *process, t Trouble) fault {
	hang := func(m *mount) fault { return m.Hang }
	fail := func(err error) func(*mount) fault { return func(m *mount) fault { return m.Fail(err) } }
	slow := func(of *process, m *mount) fault { return m.Slow(c.Chance(500*time.Millisecond, of.Name)) }
	switch t.Kind {
	case Freeze:
		return p.Freeze
	case FreezeMount:
		// Every broker uses these directories, and so has capabilities for them.
		shared := []string{c.ClusterPath("."), c.ClusterPath(testcluster.HeartbeatDir)}
		return testcluster.All(p.Freeze, c.onVolume(testcluster.ClusterDir, func(_ *process, m *mount) fault {
			return m.HangCalls(func(op vfs.Op) bool { return !op.After && slices.Contains(shared, op.Path) })
		}))
	case HangFiles:
		return p.OnMounts(hang)
	case SlowFiles:
		return p.OnMounts(func(m *mount) fault { return slow(p, m) })
	case CrawlFiles:
		return p.OnMounts(func(m *mount) fault { return m.Slow(crawl) })
	case DeadMounts:
		return p.OnMounts(fail(syscall.ENOENT))
	case ReadOnly:
		return p.OnMounts(fail(syscall.EROFS))
	case FailWrites:
		return p.OnMounts(func(m *mount) fault { return m.FailCalls(syscall.EIO, isWrite) })
	case DrainBroker:
		return func(on bool) { c.drain(p.Node, on) }
	case HangVolume:
		return c.onVolume(t.Volume, func(_ *process, m *mount) fault { return m.Hang })
	case SlowVolume:
		return c.onVolume(t.Volume, slow)
	case FullVolume:
		return c.onVolume(t.Volume, func(_ *process, m *mount) fault { return m.Fail(syscall.ENOSPC) })
	default:
		return c.isolate(p, t)
	}
}

func isWrite(op vfs.Op) bool {
	return op.Kind == vfs.OpWriteAt || op.Kind == vfs.OpWriteVec || op.Kind == vfs.OpSync
}

// onVolume applies a fault to the mounts that the current processes have of a volume.
func (c *Cluster) onVolume(volume string, of func(*process, *mount) fault) fault {
	var all []fault
	for _, p := range c.Processes() {
		all = append(all, of(p, p.Mount(volume)))
	}
	return testcluster.All(all...)
}

// isolate cuts the address of a process from others, in both directions.
func (c *Cluster) isolate(p *process, t Trouble) fault {
	var other string
	if t.Kind == CutPeer {
		other = c.Process(t.Other).IP
	}
	isCut := func(h testcluster.Host) bool {
		client := h.Node == testcluster.Clients
		return t.Kind == CutAll || t.Kind == CutPeers && !client || t.Kind == CutClients && client || h.IP == other
	}
	return c.CutLinks(func(from, to testcluster.Host) bool {
		return from.IP == p.IP && isCut(to) || to.IP == p.IP && isCut(from)
	})
}

// restart stops a process gracefully and starts the next one after a delay.
func (c *Cluster) restart(p *process, delay time.Duration) {
	_ = p.Stop() // the cluster judges the error
	c.startAfter(delay, p)
}

// startAfter starts the next process of a node, unless something else has.
func (c *Cluster) startAfter(delay time.Duration, p *process) {
	time.Sleep(delay)
	if c.Process(p.Node) == p {
		c.StartBroker(p.Node)
	}
}

// who returns the process that a trouble affects.
func (c *Cluster) who(node int) *process {
	if node == Controller {
		node = max(1, c.Controller())
	}
	return c.Process(node)
}
