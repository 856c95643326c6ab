package simulation

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var errKilled = errors.New("the process was killed")

// process is one process of a broker. From the moment of its death on nothing that it does has an
// effect, nor does it learn what its last file calls did.
type process struct {
	cluster *Cluster
	node    int
	name    string // for messages and for the file server
	ip      string
	host    *memnet.Host
	stop    context.CancelFunc
	mounts  map[string]*mount             // by the names of their volumes
	broker  atomic.Pointer[broker.Broker] // nil while it starts
	ended   chan struct{}
	err     error // once ended is closed

	incarnation atomic.Int64                 // 0 until it registers
	onCall      atomic.Pointer[func(vfs.Op)] // if set, runs before and after each file call

	mu      sync.Mutex
	killed  bool
	frozen  bool
	evicted int  // troubles that make its mounts answer ENOENT
	lost    bool // evicted has been above 0
}

// The brokers' settings for the consumer group protocol.
const (
	sessionTimeout    = 45 * time.Second
	heartbeatInterval = 500 * time.Millisecond
)

func milliseconds(key string, d time.Duration) string {
	return fmt.Sprintf("%s=%d", key, d.Milliseconds())
}

// arguments let sessions and transactions end soon, and segments be small.
func arguments(node int, ip string) []string {
	all := []string{
		"--listeners", "PLAINTEXT://" + ip + ":9092", "--node-id", strconv.Itoa(node), "--health-addr", "off", "--data-dir", dataDir,
		"--log-dirs", logDirs(),
	}
	for _, override := range []string{
		"kaas.storage.reserve.bytes=0", "log.segment.bytes=3000", "log.retention.check.interval.ms=2000", "group.initial.rebalance.delay.ms=0", "group.min.session.timeout.ms=1000",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=1000", "auto.create.topics.enable=false",
		milliseconds("group.consumer.session.timeout.ms", sessionTimeout), "group.consumer.min.session.timeout.ms=1000",
		milliseconds("group.consumer.heartbeat.interval.ms", heartbeatInterval), "group.consumer.min.heartbeat.interval.ms=100",
		"group.consumer.assignment.interval.ms=300",
	} {
		all = append(all, "--override", override)
	}
	return all
}

func (p *process) run(ctx context.Context) error {
	args := arguments(p.node, p.ip)
	if p.cluster.seed%2 == 0 {
		args = append(args, "--override", "kaas.commit.interval.ms=1")
	}
	for _, setting := range p.cluster.settings {
		args = append(args, "--override", setting)
	}
	c, err := config.Load(config.Input{Args: args})
	if err != nil {
		return err
	}
	b, err := broker.Open(ctx, broker.Options{
		Config: c, Logger: p.cluster.logger.Output(damageWatch{p}).With().Str("process", p.name).Logger(),
		Memory: p.mounts[assignment.DefaultVolume].opened(), OpenVolume: p.openVolume, Listen: p.listen, Dial: p.dial,
		WrapAPI: p.noteUnexpected,
		Clock:   func() time.Time { return time.Now().Add(p.cluster.wrong(p.name)) },
	})
	switch {
	case ctx.Err() != nil && b == nil:
		return nil // it was stopped while it started
	case err != nil:
		return err
	}
	p.broker.Store(b)
	defer func() {
		// The file servers here are safe, whatever happens to them.
		if unsafe := b.Report().VolumesUnsafe; len(unsafe) > 0 {
			p.cluster.t.Errorf("false alarm on broker %s: %+v", p.name, unsafe)
		}
	}()
	return b.Run(ctx)
}

func (p *process) listen(ctx context.Context, address string) (net.Listener, error) {
	if p.isKilled() {
		return nil, errKilled
	}
	l, err := p.host.Listen(ctx, address)
	if err != nil {
		return nil, err
	}
	return distantListener{l, p.cluster}, nil
}

func (p *process) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if p.isKilled() {
		return nil, errKilled
	}
	return p.cluster.dial(ctx, p.host, address, false)
}

// chance is a duration below a bound that follows from the seed, the moment and what it is for.
func (c *Cluster) chance(below time.Duration, what ...string) time.Duration {
	h := fnv.New64a()
	var numbers [16]byte
	binary.LittleEndian.PutUint64(numbers[:], c.seed)
	binary.LittleEndian.PutUint64(numbers[8:], uint64(time.Since(c.began)))
	_, _ = h.Write(numbers[:])
	for _, w := range what {
		_, _ = io.WriteString(h, w)
	}
	return time.Duration(h.Sum64() % uint64(below))
}

// wrong is how far the clock of a process is ahead. Most are right; eight days are more than
// records are kept.
func (c *Cluster) wrong(process string) time.Duration {
	h := fnv.New64a()
	fmt.Fprint(h, "clock", c.seed, process)
	switch h.Sum64() % 12 {
	case 0:
		return 8 * 24 * time.Hour
	case 1:
		return -8 * 24 * time.Hour
	default:
		return 0
	}
}

func (p *process) isKilled() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.killed
}

// lives reports whether the process has neither been killed nor ended.
func (p *process) lives() bool {
	select {
	case <-p.ended:
		return false
	default:
		return !p.isKilled()
	}
}

// kill ends the process as kill -9 does.
func (p *process) kill() {
	p.cutOff()
	p.stop()
}

// powerOff also loses most of what the process has written and not synced.
func (p *process) powerOff() {
	p.cutOff()
	for _, m := range p.mounts {
		m.client.PowerOff(p.cluster.survives)
	}
	p.stop()
}

// cutOff ends every effect of the process on the network and the volumes.
func (p *process) cutOff() {
	p.host.Kill() // first: no client may see the failures of its last calls
	p.mu.Lock()
	defer p.mu.Unlock()
	p.killed = true
	for _, m := range p.mounts {
		m.releaseLocked()
	}
}

// hold stops or restores the file calls of the process, on all volumes.
func (p *process) hold(held bool) {
	for _, m := range p.mounts {
		m.hold(held)
	}
}

// freeze stops or restores the process as SIGSTOP and SIGCONT do: no file call begins or returns,
// and nothing passes its sockets.
func (p *process) freeze(frozen bool) {
	p.mu.Lock()
	p.frozen = frozen
	p.mu.Unlock()
	p.hold(frozen)
	p.cluster.relink()
}

// evict kills or revives all mounts of the process, as a CephFS server does with a client.
func (p *process) evict(evicted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if evicted {
		p.evicted++
		p.lost = true
	} else {
		p.evicted--
	}
}
