package simulation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/stalls"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/fileserver"
)

// Verdict is the part of a test that takes complaints.
type Verdict interface {
	Errorf(format string, arguments ...any)
}

// Cluster is some brokers on the same file servers, one for each volume, with a network between
// them and their clients. It lives in a bubble of testing/synctest.
type Cluster struct {
	t       Verdict
	seed    uint64
	size    int
	subnet  int // the third byte of its brokers' addresses
	began   time.Time
	logger  zerolog.Logger
	network *memnet.Network
	servers map[string]*fileserver.Server // by the names of their volumes
	running sync.WaitGroup                // of processes
	journal journalCounters

	settings  []string          // that override those of every cluster
	output    io.Writer         // of the logger
	witnesses map[string]vfs.FS // the volumes, through clients that no trouble meets
	operator  *operator
	stalls    stalls.Judge

	conversions atomic.Int64 // of groups from one protocol to the other

	mu      sync.Mutex
	hosts   []string
	cuts    map[link]int             // how many troubles cut it
	limits  map[string][]*vfs.Limits // by volume, one for each trouble
	current []*process               // by node, the first at 1: the last one that was started
	all     []*process
	history []string
}

// New starts a cluster. The seed decides how long each file call and each message takes. With an
// even seed the brokers have a commit interval, so they journal every small commit, and not only
// those that overlap. Each setting is KEY=VALUE.
func New(t Verdict, seed uint64, brokers int, settings ...string) *Cluster {
	return startCluster(t, seed, brokers, memnet.New(), 0, settings)
}

// NewSource starts a second cluster of one broker on the same network, for a mirror. A broker of c
// that is frozen or cut from its peers does not reach it.
func (c *Cluster) NewSource() *Cluster {
	source := startCluster(c.t, c.seed, 1, c.network, c.subnet+1, nil)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addHostLocked(source.process(1).ip)
	return source
}

func startCluster(t Verdict, seed uint64, brokers int, network *memnet.Network, subnet int, settings []string) *Cluster {
	c := newCluster(t, seed, brokers, network, subnet, settings)
	for node := range brokers {
		c.start(node + 1)
	}
	return c
}

// newCluster has empty volumes, and starts no broker.
func newCluster(t Verdict, seed uint64, brokers int, network *memnet.Network, subnet int, settings []string) *Cluster {
	c := &Cluster{
		t: t, seed: seed, size: brokers, began: time.Now(), logger: zerolog.New(io.Discard).Level(zerolog.DebugLevel), network: network, servers: map[string]*fileserver.Server{},
		subnet: subnet, cuts: map[link]int{}, current: make([]*process, brokers+1),
		settings: settings, output: io.Discard, witnesses: map[string]vfs.FS{}, limits: map[string][]*vfs.Limits{},
	}
	c.operator = newOperator(c)
	c.stalls.Listed, c.stalls.Errorf = c.listsProblem, t.Errorf
	if os.Getenv("KAAS_VERBOSE") != "" {
		c.output = zerolog.ConsoleWriter{Out: os.Stderr, NoColor: true, FormatTimestamp: func(any) string { return c.now() }}
		c.logger = zerolog.New(c.output).With().Timestamp().Logger()
	}
	c.logger = c.logger.Hook(&c.journal, zerolog.HookFunc(c.countConversion))
	for _, volume := range volumes {
		// As on NFS, a write stays in its client's page cache until the file is synced or closed.
		c.servers[volume] = fileserver.New(fileserver.Policy{Delay: func() bool { return true }, KeepUnsynced: true})
		c.witnesses[volume] = c.servers[volume].Client("witness").Process("witness")
	}
	return c
}

func (c *Cluster) countConversion(_ *zerolog.Event, _ zerolog.Level, message string) {
	if message == "group converted" {
		c.conversions.Add(1)
	}
}

func (c *Cluster) now() string { return fmt.Sprintf("%8.4f", time.Since(c.began).Seconds()) }

// Notef remembers what happened, for a run that fails.
func (c *Cluster) Notef(format string, arguments ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	note := c.now() + " " + fmt.Sprintf(format, arguments...)
	c.history = append(c.history, note)
	c.logger.Info().Msg(note)
}

// History is what happened, a line for each event.
func (c *Cluster) History() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(c.history, "\n")
}

// start starts a process of a broker, at the address of the last one unless that lives.
func (c *Cluster) start(node int) {
	c.mu.Lock()
	ip, old := fmt.Sprintf("10.%d.%d.1", node, c.subnet), c.current[node]
	if old != nil {
		if ip = old.ip; old.lives() {
			ip = fmt.Sprintf("10.%d.%d.%d", node, c.subnet, len(c.all)+1)
		}
	}
	p := &process{cluster: c, node: node, name: fmt.Sprintf("%d.%d", node, len(c.all)+1), ip: ip, host: c.network.Host(ip), ended: make(chan struct{}), mounts: map[string]*mount{}}
	for _, volume := range volumes {
		p.mounts[volume] = newMount(p, volume)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.stop = cancel
	c.current[node], c.all = p, append(c.all, p)
	c.addHostLocked(ip)
	c.mu.Unlock()
	c.relink()
	c.running.Go(func() {
		defer close(p.ended)
		p.err = p.run(ctx)
		replaced := c.isReplaced(p)
		p.mu.Lock()
		expected := p.killed || p.err == nil || replaced && errors.Is(p.err, broker.ErrFenced) || isVolumeTrouble(p.err) ||
			p.lost && (errors.Is(p.err, vfs.ErrMountLost) || errors.Is(p.err, syscall.ENOENT))
		p.mu.Unlock()
		if !expected {
			c.t.Errorf("broker %s ended: %v", p.name, p.err)
		}
	})
}

// isVolumeTrouble reports whether a file call failed, as it may on a volume that is full or
// read-only, or whose server has crashed. A broker that cannot hand its partitions over for that
// says so, and ends.
func isVolumeTrouble(err error) bool {
	return errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ESTALE) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) ||
		errors.Is(err, syscall.EROFS)
}

func (c *Cluster) addHostLocked(ip string) {
	if !slices.Contains(c.hosts, ip) {
		c.hosts = append(c.hosts, ip)
	}
}

// process is the last one of a node that was started.
func (c *Cluster) process(node int) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current[node]
}

// Bootstrap are names under which clients find the brokers, wherever they run.
func (c *Cluster) Bootstrap() (names []string) {
	for node := range c.size {
		names = append(names, fmt.Sprintf("broker-%d:9092", node+1))
	}
	return names
}

// Client is a machine with clients. Its number is above 0.
func (c *Cluster) Client(number int) func(ctx context.Context, network, address string) (net.Conn, error) {
	ip := clientIP(number)
	c.mu.Lock()
	c.addHostLocked(ip)
	c.mu.Unlock()
	c.relink()
	host := c.network.Host(ip)
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		var node int
		if _, err := fmt.Sscanf(address, "broker-%d:9092", &node); err == nil {
			address = c.process(node).ip + ":9092"
		}
		return c.dial(ctx, host, address, true)
	}
}

const clients = "10.100.0."

func clientIP(number int) string { return clients + strconv.Itoa(number) }

// End stops everything in order. Troubles must have ended.
func (c *Cluster) End() {
	c.operator.end()
	for _, p := range c.processes() {
		c.operator.checkHealth(p)
	}
	c.mu.Lock()
	for _, p := range c.all { // one that was replaced may not have noticed yet
		p.stop()
	}
	c.mu.Unlock()
	c.running.Wait()
	time.Sleep(time.Minute) // lets abandoned connections end too
}
