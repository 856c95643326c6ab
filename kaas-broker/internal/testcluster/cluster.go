package testcluster

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/health"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/memnet"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// Reporter is the part of a test that takes failures.
type Reporter interface {
	Errorf(format string, arguments ...any)
}

// Options describe a cluster.
type Options struct {
	Seed    uint64
	Brokers int // with node ids from 1
	// Single runs the only broker without a node id.
	Single bool
	// Volumes are the names of the volumes beside the data directory.
	Volumes []string
	// SeparateClusterDir gives the cluster directory a volume of its own.
	SeparateClusterDir bool
	// SASL makes clients authenticate. Settings must name a mechanism and its users.
	SASL bool
	// Settings of all brokers, each as KEY=VALUE. A later one overrides an earlier one.
	Settings []string
	// Adjust may change the options of each process before it opens its broker.
	Adjust func(*Process, *broker.Options)
	// Tolerated are errors with which a broker may end, besides those injected into its mounts.
	Tolerated []error
	// UnsafeMounts is for tests whose Adjust puts a misbehaving file system in front of a volume.
	// Without it, the test fails if a broker finds a volume unsafe.
	UnsafeMounts bool
	// Beside is a cluster whose network this one shares, as the source of a mirror does.
	Beside *Cluster
}

// Cluster is brokers on the same file servers, and the network between them and their clients. It is
// safe for concurrent use.
type Cluster struct {
	t       Reporter
	options Options
	subnet  int // the third byte of the brokers' addresses
	began   time.Time
	output  io.Writer
	logger  zerolog.Logger
	network *network
	volumes []*Volume
	running sync.WaitGroup // of processes

	mu      sync.Mutex
	current []*Process // the latest process of each node
	all     []*Process
	heals   []func()
	history []string
}

// Start creates a cluster and starts its brokers in the background. Call End when done.
func Start(t Reporter, o Options) *Cluster {
	c := New(t, o)
	c.Revive()
	return c
}

// New creates a cluster with empty volumes, and starts no broker.
func New(t Reporter, o Options) *Cluster {
	c := &Cluster{
		t: t, options: o, began: time.Now(), output: io.Discard, logger: zerolog.Nop(),
		network: &network{Network: memnet.New()}, volumes: newVolumes(o), current: make([]*Process, o.Brokers),
	}
	if o.Beside != nil {
		c.network, c.subnet = o.Beside.network, o.Beside.subnet+1
	}
	if os.Getenv("KAAS_VERBOSE") != "" {
		c.output = zerolog.ConsoleWriter{Out: os.Stderr, NoColor: true, FormatTimestamp: func(any) string { return c.Now() }}
		c.logger = zerolog.New(c.output).With().Timestamp().Logger()
	}
	return c
}

// End heals the faults of Inject and Cycle, and shuts all brokers down. Other faults must be over.
func (c *Cluster) End() {
	c.mu.Lock()
	heals := slices.Clone(c.heals)
	c.mu.Unlock()
	for _, heal := range heals {
		heal()
	}
	for _, p := range c.AllProcesses() { // a replaced process may not have noticed yet
		p.cancel()
	}
	c.running.Wait()
	time.Sleep(time.Minute) // lets abandoned connections end too
}

// Revive starts each broker that does not run.
func (c *Cluster) Revive() {
	for i := range c.Size() {
		if p := c.Process(i + 1); p == nil || !p.Lives() {
			c.StartBroker(i + 1)
		}
	}
}

// AddBroker starts a broker with the next node id. Nothing else may list the processes meanwhile.
func (c *Cluster) AddBroker() {
	c.mu.Lock()
	c.current = append(c.current, nil)
	c.mu.Unlock()
	c.StartBroker(c.Size())
}

// Size is the number of nodes.
func (c *Cluster) Size() int { return len(c.Processes()) }

// Process returns the latest process of a node.
func (c *Cluster) Process(node int) *Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current[node-1]
}

// Processes returns the latest process of each node.
func (c *Cluster) Processes() []*Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.current)
}

// AllProcesses returns every process that was started, in that order.
func (c *Cluster) AllProcesses() []*Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}

// Controller returns the node that the cluster directory names as active controller, or 0.
func (c *Cluster) Controller() (node int) {
	dir, err := c.openClusterDir(HeartbeatDir)
	if err != nil {
		return 0
	}
	defer dir.Close()
	heartbeats, _ := dir.List()
	for _, heartbeat := range heartbeats { // sorted, so that the highest epoch comes last
		if parts := strings.Split(heartbeat.Name, "."); len(parts) > 2 && parts[0] == "controller" {
			if n, err := strconv.Atoi(parts[2]); err == nil {
				node = n
			}
		}
	}
	return node
}

// Assignment returns what the latest controller has stored.
func (c *Cluster) Assignment() (*assignment.Assignment, error) {
	dir, err := c.openClusterDir(".")
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return assignment.Read(dir)
}

func (c *Cluster) openClusterDir(name string) (vfs.Dir, error) {
	return c.Volume(ClusterDir).Direct.OpenDir(c.ClusterPath(name))
}

// Problems returns the problems and warnings in the /healthz of all brokers that can answer.
func (c *Cluster) Problems() (all []health.Problem) {
	for _, p := range c.Processes() {
		if b := p.Broker(); b != nil && p.Lives() && !p.isFrozen() {
			all = append(all, b.Report().ProblemList...)
		}
	}
	return all
}

// Elapsed is the virtual time since the cluster's creation.
func (c *Cluster) Elapsed() time.Duration { return time.Since(c.began) }

// Now formats Elapsed as the logs and the history do.
func (c *Cluster) Now() string { return fmt.Sprintf("%8.4f", c.Elapsed().Seconds()) }

// Output is where the brokers' logs go.
func (c *Cluster) Output() io.Writer { return c.output }

// Notef adds an event to the history.
func (c *Cluster) Notef(format string, arguments ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	note := c.Now() + " " + fmt.Sprintf(format, arguments...)
	c.history = append(c.history, note)
	c.logger.Info().Msg(note)
}

// History has a line for each event, for a test that fails.
func (c *Cluster) History() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(c.history, "\n")
}
