package testcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

// StartBroker starts a process in the background. It has the address of the node's previous process,
// unless that still lives. The test fails if the process ends with an error that no fault explains.
func (c *Cluster) StartBroker(node int) *Process { return c.start(node, false) }

// StartElsewhere is StartBroker with an address that no previous process had, like a new pod.
func (c *Cluster) StartElsewhere(node int) *Process { return c.start(node, true) }

func (c *Cluster) start(node int, elsewhere bool) *Process {
	ctx, cancel := context.WithCancel(context.Background())
	p := &Process{Node: node, cluster: c, cancel: cancel, opened: make(chan struct{}), ended: make(chan struct{})}
	p.changed.L = &p.mu
	c.mu.Lock()
	number := len(c.all) + 1
	switch old := c.current[node-1]; {
	case old == nil:
		p.IP = fmt.Sprintf("10.%d.%d.1", node, c.subnet)
	case elsewhere || old.Lives():
		p.IP = fmt.Sprintf("10.%d.%d.%d", node, c.subnet, number)
	default:
		p.IP = old.IP
	}
	p.Name, p.host = fmt.Sprintf("%d.%d", node, number), c.network.Host(p.IP)
	for _, v := range c.volumes {
		p.mounts = append(p.mounts, newMount(p, v))
	}
	c.current[node-1], c.all = p, append(c.all, p)
	c.mu.Unlock()
	c.network.attach(Host{IP: p.IP, Node: node, process: p})
	c.running.Go(func() {
		defer close(p.ended)
		if p.err = p.run(ctx); p.err != nil && !p.Killed() && !p.explains(p.err) {
			c.t.Errorf("broker %s ended: %v", p.Name, p.err)
		}
	})
	return p
}

// Config returns the configuration of a node that listens on an IP address.
func (c *Cluster) Config(node int, ip string) (*config.Config, error) {
	return config.Load(config.Input{Args: c.Flags(node, ip)})
}

// Flags is the command line behind Config.
func (c *Cluster) Flags(node int, ip string) []string {
	protocol := "PLAINTEXT"
	if c.options.SASL {
		protocol = "SASL_PLAINTEXT"
	}
	args := []string{"--listeners", protocol + "://" + ip + ":9092", "--health-addr", "off", "--data-dir", c.Volume(Data).Path}
	if !c.options.Single {
		args = append(args, "--node-id", strconv.Itoa(node))
	}
	if c.options.SeparateClusterDir {
		args = append(args, "--cluster-dir", c.Volume(ClusterDir).Path)
	}
	var logDirs []string
	for _, name := range c.options.Volumes {
		logDirs = append(logDirs, name+"="+c.Volume(name).Path)
	}
	if len(logDirs) > 0 {
		args = append(args, "--log-dirs", strings.Join(logDirs, ","))
	}
	// The file server copies a file at each write, so the default reserve would dominate the test.
	for _, setting := range append([]string{"kaas.storage.reserve.bytes=0"}, c.options.Settings...) {
		args = append(args, "--override", setting)
	}
	return args
}

func (p *Process) run(ctx context.Context) error {
	c := p.cluster
	settings, err := c.Config(p.Node, p.IP)
	if err != nil {
		return err
	}
	o := broker.Options{
		Config: settings, Logger: c.logger.With().Str("process", p.Name).Logger(),
		Memory: p.Mount(Data).open(), OpenVolume: p.openVolume, Listen: p.listen, Dial: p.dial,
	}
	if c.options.Adjust != nil {
		c.options.Adjust(p, &o)
	}
	b, err := broker.Open(ctx, o)
	switch {
	case ctx.Err() != nil && b == nil:
		return nil // it was stopped while it started
	case err != nil:
		return err
	}
	p.broker.Store(b)
	close(p.opened)
	defer func() {
		// The file servers are safe, whatever happens to them.
		if unsafe := b.Report().VolumesUnsafe; len(unsafe) > 0 && !c.options.UnsafeMounts {
			c.t.Errorf("false alarm on broker %s: %+v", p.Name, unsafe)
		}
	}()
	return b.Run(ctx)
}

func (p *Process) openVolume(v config.Volume) (vfs.FS, error) {
	m := p.Mount(v.Name)
	if err := m.call(vfs.Op{Kind: vfs.OpOpenDir, Path: "."}); err != nil {
		return nil, err
	}
	return m.open(), nil
}

// explains reports whether a fault accounts for the error with which the process has ended.
func (p *Process) explains(err error) bool {
	p.mu.Lock()
	expected := slices.Concat(p.injected, p.cluster.options.Tolerated)
	p.mu.Unlock()
	if slices.Contains(expected, error(syscall.ENOENT)) {
		expected = append(expected, vfs.ErrMountLost)
	}
	if p.isReplaced() {
		expected = append(expected, broker.ErrFenced)
	}
	return slices.ContainsFunc(expected, func(target error) bool { return errors.Is(err, target) })
}

// isReplaced reports whether another process has registered with the same node id after p. The
// order of their starts does not decide: a process may be frozen before it registers.
func (p *Process) isReplaced() bool {
	return slices.ContainsFunc(p.cluster.AllProcesses(), func(other *Process) bool {
		if p.cluster.options.Single { // which does not register
			return other != p && other == p.cluster.Process(p.Node)
		}
		return other.Node == p.Node && other.incarnation.Load() > p.incarnation.Load()
	})
}
