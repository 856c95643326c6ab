package simulation

import (
	"fmt"
	"hash/fnv"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/testcluster"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/stalls"
	"github.com/kaas-rs/kaas/kaas-protocol"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Verdict is the part of a test that receives failures.
type Verdict = testcluster.Reporter

type (
	process = testcluster.Process
	mount   = testcluster.Mount
	fault   = testcluster.Fault
)

// volumes hold the topics. The first is the data directory.
var volumes = [...]string{testcluster.Data, "bulk", "premium"}

// The brokers' settings for the consumer group protocol.
const (
	sessionTimeout    = 45 * time.Second
	heartbeatInterval = 500 * time.Millisecond
)

// commonSettings let sessions and transactions end soon, and segments be small.
var commonSettings = []string{
	"log.segment.bytes=3000", "log.retention.check.interval.ms=2000", "group.initial.rebalance.delay.ms=0", "group.min.session.timeout.ms=1000",
	"transaction.abort.timed.out.transaction.cleanup.interval.ms=1000", "auto.create.topics.enable=false",
	milliseconds("group.consumer.session.timeout.ms", sessionTimeout), "group.consumer.min.session.timeout.ms=1000",
	milliseconds("group.consumer.heartbeat.interval.ms", heartbeatInterval), "group.consumer.min.heartbeat.interval.ms=100",
	"group.consumer.assignment.interval.ms=300",
}

func milliseconds(key string, d time.Duration) string {
	return fmt.Sprintf("%s=%d", key, d.Milliseconds())
}

// Cluster is a test cluster with three volumes for topics, and the judges that watch its brokers.
type Cluster struct {
	*testcluster.Cluster
	t        Verdict
	seed     uint64
	journal  journalCounters
	operator *operator
	stalls   stalls.Judge

	conversions atomic.Int64 // of groups from one protocol to the other

	mu     sync.Mutex
	limits map[string][]*vfs.Limits // by volume, one for each trouble
}

// New starts a cluster. With an even seed the brokers have a commit interval, so they journal every
// small commit, and not only those that overlap. Each setting is KEY=VALUE.
func New(t Verdict, seed uint64, brokers int, settings ...string) *Cluster {
	return startCluster(t, testcluster.Options{Seed: seed, Brokers: brokers, Settings: settings})
}

// NewSource starts a second cluster of one broker on the same network, for a mirror. A broker of c
// that is frozen or cut from its peers does not reach it.
func (c *Cluster) NewSource() *Cluster {
	return startCluster(c.t, testcluster.Options{Seed: c.seed, Brokers: 1, Beside: c.Cluster})
}

func startCluster(t Verdict, o testcluster.Options) *Cluster {
	c := newCluster(t, o)
	c.Revive()
	return c
}

// newCluster has empty volumes, and starts no broker.
func newCluster(t Verdict, o testcluster.Options) *Cluster {
	c := &Cluster{t: t, seed: o.Seed, limits: map[string][]*vfs.Limits{}}
	c.operator = newOperator(c)
	c.stalls.Listed, c.stalls.Errorf = c.listsProblem, t.Errorf
	if o.Seed%2 == 0 {
		o.Settings = append([]string{"kaas.commit.interval.ms=1"}, o.Settings...)
	}
	o.Settings = append([]string{testcluster.JournalBuffer(o.Seed)}, o.Settings...)
	if o.Volumes == nil {
		o.Volumes = volumes[1:]
	}
	o.Settings, o.Adjust = slices.Concat(commonSettings, o.Settings), c.watch
	// A broker that cannot hand its partitions over, because a volume is full or read-only or its
	// server has crashed, reports the error and exits.
	o.Tolerated = append(o.Tolerated, syscall.EIO, syscall.ESTALE, syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS)
	c.Cluster = testcluster.New(t, o)
	return c
}

// watch connects a process to the judges.
func (c *Cluster) watch(p *process, o *broker.Options) {
	o.Logger = o.Logger.Output(damageWatch{c, p}).Level(zerolog.DebugLevel).Hook(&c.journal, zerolog.HookFunc(c.countConversion))
	o.WrapAPI = func(api protocol.API) protocol.API { return c.noteUnexpected(p, api) }
	skew := c.clockSkew(p)
	o.Clock = func() time.Time { return time.Now().Add(skew) }
	p.OnMounts(func(m *mount) fault { return m.Intercept(c.journal.counter(m)) })(true)
}

// clockSkew is how far the clock of a process is ahead. Most clocks are right. Eight days exceed
// the retention of records.
func (c *Cluster) clockSkew(p *process) time.Duration {
	h := fnv.New64a()
	fmt.Fprint(h, "clock", c.seed, p.Name)
	switch h.Sum64() % 12 {
	case 0:
		return 8 * 24 * time.Hour
	case 1:
		return -8 * 24 * time.Hour
	default:
		return 0
	}
}

func (c *Cluster) countConversion(_ *zerolog.Event, _ zerolog.Level, message string) {
	if message == "group converted" {
		c.conversions.Add(1)
	}
}

// End shuts everything down gracefully. Troubles must have ended.
func (c *Cluster) End() {
	c.operator.end()
	for _, p := range c.Processes() {
		c.operator.checkHealth(p)
	}
	c.Cluster.End()
}
