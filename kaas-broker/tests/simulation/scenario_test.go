package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-storage"
)

// scenario is a list of faults and operations for a cluster that starts with three brokers.
type scenario struct {
	separateClusterDir bool
	episodes           []episode
	operations         []plannedOperation
	length             time.Duration
}

// shutdownErrors are those that a broker rightly exits with, if it is stopped while its calls hang.
func (s scenario) shutdownErrors() []error {
	for _, o := range s.operations {
		stalls := func(e episode) bool {
			return (e.kind == pauses || e.kind == mountHangs) && e.affects(o.node) && o.at < e.begin+e.length
		}
		if o.verb == "restart" && slices.ContainsFunc(s.episodes, stalls) {
			return []error{storage.ErrStalled}
		}
	}
	return nil
}

type episodeKind string

const (
	pauses      episodeKind = "pauses"
	lacksCPU    episodeKind = "short of CPU"
	crashes     episodeKind = "crashes"
	linkDown    episodeKind = "link down"
	mountHangs  episodeKind = "mount hangs"
	mountSlow   episodeKind = "mount slow"
	mountEROFS  episodeKind = "mount read-only"
	mountEIO    episodeKind = "mount answers EIO"
	mountWrites episodeKind = "writes answer EIO"
)

var (
	mountKinds   = []episodeKind{mountHangs, mountSlow, mountEROFS, mountEIO, mountWrites}
	episodeKinds = append([]episodeKind{pauses, lacksCPU, crashes, linkDown}, mountKinds...)
	// everyBroker includes those that join later.
	everyBroker = []int{1, 2, 3, 4, 5}
)

// episode is one fault of some brokers. It also applies to their later processes.
type episode struct {
	kind          episodeKind
	nodes         []int
	volume        string // for mountKinds
	peer          int    // the broker that nodes do not reach, for linkDown
	begin, length time.Duration
	on, period    time.Duration // 0 for a steady fault
}

func (e episode) String() string {
	return fmt.Sprintf("at %v for %v: %s on brokers %v (volume %q, peer %d, %v of every %v)",
		e.begin, e.length, e.kind, e.nodes, e.volume, e.peer, e.on, e.period)
}

func (e episode) covers(at time.Duration) bool { return at >= e.begin && at < e.begin+e.length }

func (e episode) isOn(at time.Duration) bool {
	return e.covers(at) && (e.period == 0 || (at-e.begin)%e.period < e.on)
}

// affects counts a link against both of its ends.
func (e episode) affects(node int) bool {
	return slices.Contains(e.nodes, node) || e.kind == linkDown && e.peer == node
}

func (e episode) fault(c *Cluster, p *process) fault {
	switch e.kind {
	case pauses:
		return p.Freeze
	case lacksCPU:
		return starve(c, p)
	case crashes:
		return func(bool) { p.Kill() }
	case linkDown:
		return c.Cut(p.Node, e.peer)
	case mountHangs:
		return p.Mount(e.volume).Hang
	case mountSlow:
		return p.Mount(e.volume).Slow(2 * crawl)
	case mountEROFS:
		return p.Mount(e.volume).Fail(syscall.EROFS)
	case mountEIO:
		return p.Mount(e.volume).Fail(syscall.EIO)
	default:
		return p.Mount(e.volume).FailCalls(syscall.EIO, isWrite)
	}
}

// starve pauses a process for a random part of each period. All processes run at the start of a
// period, because the network has no buffers: it only delivers while both ends run.
func starve(c *Cluster, p *process) fault {
	const period = 1500 * time.Millisecond
	random, over := rand.New(rand.NewPCG(c.seed, uint64(p.Node))), make(chan struct{})
	return func(on bool) {
		if !on {
			close(over)
			return
		}
		go func() {
			for {
				select {
				case <-over:
					return
				case <-time.After(randomDuration(random, period/30, period*3/4)):
					testcluster.During(period-c.Elapsed()%period, p.Freeze)
				}
			}
		}()
	}
}

type plannedOperation struct {
	at   time.Duration
	verb string // join, restart or drain
	node int
}

func (o plannedOperation) String() string {
	return fmt.Sprintf("at %v: %s %d", o.at, o.verb, o.node)
}

// drawScenario draws two or three different faults. Each overlaps the previous one or follows it.
func drawScenario(seed uint64) scenario {
	random := rand.New(rand.NewPCG(seed, 8))
	seconds := func(from, to int) time.Duration {
		return time.Duration(10*from+random.IntN(10*(to-from))) * time.Second / 10
	}
	s := scenario{separateClusterDir: random.IntN(2) == 0}
	var last episode
	for _, kind := range random.Perm(len(episodeKinds))[:2+random.IntN(2)] {
		e := episode{kind: episodeKinds[kind], length: seconds(32, 48), peer: 1 + random.IntN(3)}
		e.nodes = drawNodes(random, last)
		e.volume = []string{testcluster.Data, testcluster.Data, testcluster.ClusterDir, volumes[1], volumes[1]}[random.IntN(5)]
		if e.begin = last.begin + seconds(0, 25); random.IntN(2) == 0 || last.length == 0 {
			e.begin = last.begin + last.length + seconds(0, 5)
		}
		if e.kind != lacksCPU && random.IntN(2) == 0 {
			e.period = seconds(3, 6) << random.IntN(3)
			e.on = e.period * time.Duration(2+random.IntN(6)) / 10
		}
		s.episodes, s.length, last = append(s.episodes, e), max(s.length, e.begin+e.length), e
	}
	for _, verb := range []string{"join", "restart", "drain"} {
		if random.IntN(3) > 0 {
			continue
		}
		at, nodes := seconds(0, int(s.length.Seconds())), random.Perm(3)
		if verb == "join" {
			nodes = []int{3, 4}
		}
		for _, node := range nodes[:1+random.IntN(len(nodes))] {
			s.operations = append(s.operations, plannedOperation{at, verb, node + 1})
			at += seconds(1, 15)
		}
	}
	s.length += 5 * time.Second
	return s
}

// drawNodes favors the brokers that the previous fault has spared, because they lead by now.
func drawNodes(random *rand.Rand, previous episode) []int {
	spared := slices.DeleteFunc([]int{1, 2, 3}, previous.affects)
	switch choice := random.IntN(4); {
	case choice == 0:
		return everyBroker
	case choice == 1 && len(spared) > 0:
		return spared
	}
	order := random.Perm(3)
	return []int{order[0] + 1, order[1] + 1, 4}[:1+random.IntN(3)]
}
