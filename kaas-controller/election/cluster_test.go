package election_test

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	storage "github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/clusterdir"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"

	"github.com/kaas-rs/kaas/kaas-controller/election"
)

var (
	errKilled  = errors.New("the process was killed")
	errCutOff  = errors.New("the controller reaches too few brokers")
	errTimeout = errors.New("no answer")
	errUnable  = errors.New("the assignment is damaged")
)

// cluster is some brokers on one file server, with a network between them, all in virtual time.
type cluster struct {
	*testing.T
	server  *fileserver.Server
	seed    uint64
	latency time.Duration // median of a file call
	brokers int32

	mu      sync.Mutex
	current map[int32]*process // by node id: the last one that was started
	all     []*process
	cuts    map[[2]int32]bool
	rejects map[[2]int32]bool // cuts that refuse connections, and do not drop packets
	started time.Time
	terms   []*term

	headless    time.Duration // how long there has been no working controller
	longest     time.Duration // the longest of such times since the last call of settle
	judge       vfs.Dir
	judged      sync.WaitGroup
	stopJudging chan struct{}
	troubles    sync.WaitGroup
}

// term is a call of Serve.
type term struct {
	by    *process
	epoch storage.Epoch
	claim vfs.Claim
	over  bool
}

// play runs a test on a cluster of some brokers that has chosen a controller.
func play(t *testing.T, brokers int32, latency time.Duration, test func(c *cluster)) {
	playSeed(t, 1, brokers, latency, test)
}

func playSeed(t *testing.T, seed uint64, brokers int32, latency time.Duration, test func(c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, seed, brokers, latency)
		for terms := -1; terms != c.termCount() || c.controller() == nil; time.Sleep(10 * time.Second) {
			terms = c.termCount()
		}
		c.mu.Lock()
		c.longest = 0
		c.mu.Unlock()
		test(c)
		c.stop()
	})
}

func startCluster(t *testing.T, seed uint64, brokers int32, latency time.Duration) *cluster {
	t.Helper()
	c := &cluster{
		T: t, server: fileserver.New(fileserver.Policy{}), seed: seed, latency: latency, brokers: brokers, started: time.Now(),
		current: map[int32]*process{}, cuts: map[[2]int32]bool{}, rejects: map[[2]int32]bool{},
		stopJudging: make(chan struct{}),
	}
	judge, err := c.server.Client("judge").Process("judge").OpenDir(".")
	if err != nil {
		t.Fatal(err)
	}
	c.judge = judge
	for node := range brokers {
		c.start(node)
	}
	c.judged.Go(c.watch)
	return c
}

func (c *cluster) stop() {
	for _, p := range c.all {
		p.kill()
	}
	close(c.stopJudging)
	c.judged.Wait()
}

// watch checks ten times a second that at most one claim is valid, and measures the time without a
// working controller.
func (c *cluster) watch() {
	const step = 100 * time.Millisecond
	for {
		select {
		case <-c.stopJudging:
			return
		case <-time.After(step):
		}
		c.mu.Lock()
		var standing []storage.Epoch
		works := false
		for _, t := range c.terms {
			if t.claim.Check() == nil {
				standing = append(standing, t.epoch)
				works = works || !t.over && t.by.works()
			}
		}
		if len(standing) > 1 {
			c.Errorf("%v: the claims of epochs %v stand", c.now(), standing)
		}
		if works {
			c.headless = 0
		} else {
			c.headless += step
			c.longest = max(c.longest, c.headless)
		}
		c.mu.Unlock()
	}
}

func (c *cluster) now() time.Duration { return time.Since(c.started) }

// broker is the last process of a broker that was started.
func (c *cluster) broker(node int32) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current[node]
}

// controller is the active controller, or nil if there is none.
func (c *cluster) controller() *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range slices.Backward(c.terms) {
		if !t.over && t.claim.Check() == nil {
			return t.by
		}
	}
	return nil
}

// elected waits until there is a controller.
func (c *cluster) elected() *process {
	for {
		if p := c.controller(); p != nil {
			return p
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// other is a running process that is not controller.
func (c *cluster) other() *process {
	controller := c.elected()
	for node := range c.brokers {
		if p := c.broker(node); p != controller {
			return p
		}
	}
	return nil
}

func (c *cluster) termCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.terms)
}

func (c *cluster) lastTerm() (by *process, epoch storage.Epoch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.terms[len(c.terms)-1]
	return last.by, last.epoch
}

// expect fails unless, since the last call, the cluster lacked a controller for at most limit, and
// had that many new terms.
func (c *cluster) expect(limit time.Duration, terms int) {
	c.Helper()
	c.mu.Lock()
	longest, count, headless := c.longest, len(c.terms), c.headless
	c.longest = 0
	c.mu.Unlock()
	c.Logf("%v: no controller for %v, %d terms so far", c.now(), longest, count)
	if longest > limit {
		c.Errorf("there was no controller for %v, at most %v are allowed", longest, limit)
	}
	if headless > 0 {
		c.Errorf("there is no controller for %v now", headless)
	}
	if count != terms {
		c.Errorf("there have been %d terms, want %d", count, terms)
	}
}

// each does something with all running processes at the same time.
func (c *cluster) each(do func(p *process)) {
	var work sync.WaitGroup
	for node := range c.brokers {
		work.Go(func() { do(c.broker(node)) })
	}
	work.Wait()
}

func (c *cluster) startAll() {
	for node := range c.brokers {
		c.start(node)
	}
}

func pair(a, b int32) [2]int32 { return [2]int32{min(a, b), max(a, b)} }

// cut stops or restores the network between two brokers.
func (c *cluster) cut(a, b int32, stopped bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cuts[pair(a, b)] = stopped
}

// reject is cut by a firewall that resets the connections between two brokers, and refuses new ones.
func (c *cluster) reject(a, b int32, rejected bool) {
	c.mu.Lock()
	c.cuts[pair(a, b)] = rejected
	c.rejects[pair(a, b)] = rejected
	c.mu.Unlock()
	if rejected {
		c.broker(a).resetSessionWith(c.broker(b))
		c.broker(b).resetSessionWith(c.broker(a))
	}
}

// rejectAll is reject for all pairs of brokers.
func (c *cluster) rejectAll(rejected bool) {
	for a := range c.brokers {
		for b := range a {
			c.reject(a, b, rejected)
		}
	}
}

// isolate stops or restores the network between a broker and all others.
func (c *cluster) isolate(node int32, stopped bool) {
	for other := range c.brokers {
		if other != node {
			c.cut(node, other, stopped)
		}
	}
}

// process is one process of a broker.
type process struct {
	c           *cluster
	node        int32
	incarnation int64
	election    *election.Election
	cancel      context.CancelFunc
	done        chan struct{}
	err         error        // of Run, once done is closed
	hanging     atomic.Int32 // file calls

	mu      sync.Mutex
	killed  bool
	frozen  chan struct{} // closed at the thaw; nil when not frozen
	hung    chan struct{} // the same for file calls
	claims  chan struct{} // the making of a claim waits until this is closed
	full    bool
	stale   bool // its mount is dead whenever it checks its claim
	failing func(vfs.Op) bool
	slow    time.Duration
	heard   time.Time // when the controller's last heartbeat arrived
	joined  *term     // whose heartbeat that was
	unable  bool      // to do the controller's work
	barred  bool      // from becoming controller
	wrote   time.Time // when another broker last wrote its heartbeat, by the reports of this term
}

func (c *cluster) start(node int32) *process {
	p := &process{c: c, node: node, done: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	c.mu.Lock()
	c.current[node] = p
	c.all = append(c.all, p)
	name := fmt.Sprintf("process %d of broker %d", len(c.all), node)
	c.mu.Unlock()
	fsys := faultfs.NewFault(c.server.Client(name).Process(name), p.hook)
	go func() {
		defer close(p.done)
		p.err = p.run(ctx, fsys)
	}()
	return p
}

func (p *process) run(ctx context.Context, fsys vfs.FS) error {
	dir, err := clusterdir.Open(ctx, fsys, clusterdir.Options{})
	if err != nil {
		return err
	}
	defer dir.Close()
	if p.incarnation, err = dir.NextIncarnation(ctx); err != nil {
		return err
	}
	e := election.New(election.Options{
		Dir: dir, Node: p.node, Incarnation: p.incarnation, Address: fmt.Sprintf("broker-%d.example:9094", p.node),
		Reached: func() bool { p.thawed(); return true }, InSession: p.inSession, Ask: p.ask, Serve: p.serve,
		PeerHeartbeat: p.peerHeartbeat, Eligible: p.isEligible,
		Logger: zerolog.New(zerolog.TestWriter{T: p.c}).With().Int32("broker", p.node).Timestamp().Logger().Level(zerolog.InfoLevel),
	})
	p.mu.Lock()
	p.election = e
	p.mu.Unlock()
	return e.Run(ctx)
}

// hook delays, hangs and fails file calls.
func (p *process) hook(op vfs.Op) error {
	p.thawed()
	p.mu.Lock()
	hung, claims, killed, full, slow := p.hung, p.claims, p.killed, p.full, p.slow
	p.mu.Unlock()
	if hung != nil && !killed {
		p.hanging.Add(1)
		<-hung
		p.hanging.Add(-1)
	}
	if claims != nil && !op.After && op.Kind == vfs.OpMkdir && strings.HasPrefix(op.Name, "leader.") {
		<-claims
	}
	if !op.After {
		time.Sleep(p.delay(op) + slow)
		p.thawed()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.killed:
		return errKilled
	case p.failing != nil && p.failing(op):
		return syscall.EIO
	case p.stale && strings.Contains(op.Name, "leader."):
		return vfs.ErrMountLost
	case full && !op.After && (op.Kind == vfs.OpMkdir || op.Kind == vfs.OpCreate || op.Kind == vfs.OpWriteAt):
		return syscall.ENOSPC
	}
	return nil
}

// delay is between half and one and a half of the median. It depends on the moment and not on the
// order of goroutines, so that a seed is a schedule.
func (p *process) delay(op vfs.Op) time.Duration {
	h := fnv.New64a()
	fmt.Fprint(h, p.c.seed, p.node, op.Kind, op.Name, p.c.now())
	return p.c.latency/2 + time.Duration(h.Sum64()%uint64(p.c.latency))
}

// thawed waits while the process is frozen.
func (p *process) thawed() {
	p.mu.Lock()
	frozen := p.frozen
	p.mu.Unlock()
	if frozen != nil {
		<-frozen
	}
}

func (p *process) set(gate *chan struct{}, closed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if *gate != nil {
		close(*gate)
		*gate = nil
	}
	if closed {
		*gate = make(chan struct{})
	}
}

func (p *process) freeze()                   { p.set(&p.frozen, true) }
func (p *process) thaw()                     { p.set(&p.frozen, false) }
func (p *process) hang(stuck bool)           { p.set(&p.hung, stuck) }
func (p *process) holdClaims(held bool)      { p.set(&p.claims, held) }
func (p *process) fill(full bool)            { p.mu.Lock(); p.full = full; p.mu.Unlock() }
func (p *process) disable(unable bool)       { p.mu.Lock(); p.unable = unable; p.mu.Unlock() }
func (p *process) slowDown(by time.Duration) { p.mu.Lock(); p.slow = by; p.mu.Unlock() }
func (p *process) stop()                     { p.cancel(); <-p.done }
func (p *process) healthy() bool             { return !p.killed && p.frozen == nil && p.hung == nil }

func (p *process) reached() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.killed && p.frozen == nil
}

// hear renews the session with the controller of a term.
func (p *process) hear(t *term) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard = time.Now()
	p.joined = t
}

// endSessionWith returns the term of the session that it has ended, or nil if there was none.
func (p *process) endSessionWith(controller *process) *term {
	p.mu.Lock()
	defer p.mu.Unlock()
	ended := p.joined
	if ended == nil || ended.by != controller || time.Since(p.heard) >= 3*time.Second {
		return nil
	}
	p.heard = time.Time{}
	return ended
}

func (p *process) resetSessionWith(controller *process) {
	if ended := p.endSessionWith(controller); ended != nil {
		p.election.SessionReset(ended.epoch)
	}
}

// works reports whether the process can do the controller's work now.
func (p *process) works() bool { p.mu.Lock(); defer p.mu.Unlock(); return p.healthy() }

// kill ends a process as kill -9 does: nothing that it does has an effect any more, and its
// connections are reset.
func (p *process) kill() {
	p.mu.Lock()
	p.killed = true
	p.mu.Unlock()
	for _, other := range p.c.others(p) {
		other.resetSessionWith(p)
	}
	p.thaw()
	p.hang(false)
	p.holdClaims(false)
	p.cancel()
	<-p.done
}

// others are the processes that p can reach.
func (c *cluster) others(p *process) []*process {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []*process
	for _, other := range c.current {
		if other != p && !c.cuts[pair(p.node, other.node)] {
			all = append(all, other)
		}
	}
	return all
}

func (p *process) inSession() bool {
	p.thawed()
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.heard.IsZero() && time.Since(p.heard) < 3*time.Second
}

// ask is the network's answer at an address.
func (p *process) ask(ctx context.Context, address string) error {
	p.thawed()
	var node int32
	if _, err := fmt.Sscanf(address, "broker-%d.example:9094", &node); err != nil {
		return err
	}
	p.c.mu.Lock()
	rejected := p.c.rejects[pair(p.node, node)]
	p.c.mu.Unlock()
	if rejected {
		return fmt.Errorf("dial: %w", syscall.ECONNREFUSED)
	}
	for _, other := range p.c.others(p) {
		if other.node != node {
			continue
		}
		other.mu.Lock()
		killed, frozen, e := other.killed, other.frozen, other.election
		other.mu.Unlock()
		switch {
		case killed || e == nil:
			return fmt.Errorf("dial: %w", syscall.ECONNREFUSED)
		case frozen != nil:
		default:
			if _, holds := e.IsActive(); !holds {
				return election.ErrNotController
			}
			return nil
		}
	}
	<-ctx.Done()
	return errTimeout
}

// serve is a controller that only holds sessions.
func (p *process) serve(ctx context.Context, given election.Term) error {
	claim, err := p.c.judge.OpenClaim(fmt.Sprintf("leader.%08x", given.Epoch))
	if err != nil {
		return fmt.Errorf("it was replaced at once: %w", err)
	}
	t := &term{by: p, epoch: given.Epoch, claim: claim}
	p.c.mu.Lock()
	p.c.Logf("%v: broker %d is controller of epoch %d", p.c.now(), p.node, given.Epoch)
	for _, earlier := range p.c.terms {
		if earlier.epoch == given.Epoch {
			p.c.Errorf("epoch %d has two terms", given.Epoch)
		}
	}
	p.c.terms = append(p.c.terms, t)
	p.c.mu.Unlock()
	p.mu.Lock()
	unable := p.unable
	p.mu.Unlock()
	if err = errUnable; !unable {
		err = p.hold(ctx, given, t)
	}
	p.c.mu.Lock()
	p.c.Logf("%v: broker %d is no longer controller of epoch %d: %v, %v", p.c.now(), p.node, given.Epoch, err, context.Cause(ctx))
	t.over = true
	p.c.mu.Unlock()
	for _, other := range p.c.others(p) {
		other.endSessionWith(p)
	}
	return err
}

// hold sends heartbeats to the brokers that have found this controller, and resigns when most live
// brokers do not answer.
func (p *process) hold(ctx context.Context, given election.Term, t *term) error {
	heard := map[int32]time.Time{}
	begun := time.Now()
	for {
		if p.reached() {
			for _, other := range p.c.others(p) {
				if shown, ok := other.finds(); ok && shown.Epoch == given.Epoch {
					other.hear(t)
					heard[other.node] = time.Now()
					p.noteHeartbeat(other.election.HeartbeatAge())
				}
			}
		}
		silent, others := 0, 0
		for _, broker := range p.election.BrokerHeartbeats() {
			if broker.Node == p.node || broker.Still {
				continue
			}
			others++
			if last := heard[broker.Node]; time.Since(last) > 3*time.Second && time.Since(begun) > 3*time.Second {
				silent++
			}
		}
		if 2*silent > others && others > 1 && time.Now().After(given.GraceEnd) {
			return errCutOff
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
	}
}

func (p *process) finds() (election.Controller, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.killed || p.frozen != nil || p.election == nil {
		return election.Controller{}, false
	}
	return p.election.Controller()
}

func (p *process) noteHeartbeat(age time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if wrote := time.Now().Add(-age); wrote.After(p.wrote) {
		p.wrote = wrote
	}
}

func (p *process) peerHeartbeat() time.Time { p.mu.Lock(); defer p.mu.Unlock(); return p.wrote }
func (p *process) isEligible() bool         { p.mu.Lock(); defer p.mu.Unlock(); return !p.barred }
func (p *process) bar()                     { p.mu.Lock(); p.barred = true; p.mu.Unlock() }
