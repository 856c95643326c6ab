package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
)

// slowJoin is the time after which a starting broker logs that it waits for a controller.
const slowJoin = 10 * time.Second

// join makes the broker a member of the cluster that its directory belongs to. It returns when the
// broker has an assignment and a policy.
func join(ctx context.Context, o Options) (*Member, error) {
	m := &Member{membership: &membership{options: &o, started: time.Now()}}
	var err error
	m.incarnation, err = o.Stores.Cluster.NextIncarnation(ctx)
	if err != nil {
		return nil, o.Stores.ClusterDirError(err)
	}
	m.listener, m.address, err = listenForPeers(ctx, &o)
	if err != nil {
		return nil, err
	}
	m.connect()
	m.reporter.settling.Store(m.mustSettle())
	m.peers.measure(peerlink.Options{Peers: m.livePeers})
	m.forwarder = &forwarder{
		node: o.Config.BrokerID, listener: o.Config.Listeners[0].Name, cluster: m.membership, peers: m.peers, log: o.Logger,
		incumbent: newIncumbency(m.IsController, o.Stores.Claim.Check),
	}
	m.outages = &slotOutages{membership: m.membership}
	m.succession = &succession{membership: m.membership}
	m.tasks = newTaskGroup(ctx)
	m.tasks.start("directory lock", o.Stores.WatchLock)
	m.tasks.start("election", m.election.Run)
	if err = m.enter(ctx); err == nil {
		err = o.Stores.Slots.Open(len(m.Assignment().Slots))
	}
	if err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

// enter waits for the key that the first controller of a directory creates, then serves the peers
// and opens a session with the controller.
func (m *Member) enter(ctx context.Context) error {
	o := m.options
	ctx, cancel := m.tasks.untilFailure(ctx)
	defer cancel()
	late := time.AfterFunc(slowJoin, func() {
		o.Logger.Warn().Str("cluster_dir", o.Config.ClusterDir).Msg("no controller has answered yet; clients are served as soon as there is one")
	})
	defer late.Stop()
	certificates, err := trust.Open(ctx, trust.Options{
		Root: o.Stores.Cluster.Root(), ClusterID: o.Stores.Cluster.ClusterID(), Node: o.Config.BrokerID, Logger: o.Logger,
	})
	if err != nil {
		return o.Stores.ClusterDirError(errors.Join(err, context.Cause(ctx)))
	}
	m.peers.open(certificates)
	m.tasks.start("trust", infallible(certificates.Run))
	m.tasks.start("peers", m.servePeers)
	m.tasks.start("session", m.session.Run)
	m.tasks.start("assignment", m.placement.Run)
	m.tasks.start("links", infallible(m.peers.links.Run))
	m.tasks.start("failures", infallible(func(ctx context.Context) { m.failures.watch(ctx, m.placement) }))
	m.tasks.start("pauses", infallible(func(ctx context.Context) { m.pauses.Watch(ctx, m.options.CPU) }))
	m.tasks.start("controller hints", infallible(m.hint.follow))
	m.tasks.start("stalls", infallible(m.outages.watch))
	m.tasks.start("reach", infallible(m.watchReach))
	m.tasks.start("succession", infallible(m.succession.watch))
	if m.reporter.settling.Load() {
		m.tasks.start("settling", infallible(m.settle))
	}
	// A new controller publishes its assignment before it has read the policy.
	err = m.placement.Await(ctx, func(a *assignment.Assignment) bool { return len(a.Slots) > 0 && o.Policies.Known() })
	if err != nil {
		return fmt.Errorf("wait for the controller: %w", err)
	}
	return nil
}

// listenForPeers binds the port for other brokers. If the default port is in use, it takes a
// free one.
func listenForPeers(ctx context.Context, o *Options) (net.Listener, string, error) {
	p := o.Config.Peers
	listener, err := o.Listen.Listen(ctx, net.JoinHostPort(bindHost(p), strconv.Itoa(p.Port)))
	if err != nil && p.MayMove {
		if listener, err = o.Listen.Listen(ctx, net.JoinHostPort(bindHost(p), "0")); err == nil {
			o.Logger.Warn().Int("wanted", p.Port).Stringer("address", listener.Addr()).
				Msg("port for other brokers is in use, another one was taken; --peer-listener chooses one")
		}
	}
	if err != nil {
		return nil, "", fmt.Errorf("listener for other brokers, --peer-listener: %w", err)
	}
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return nil, "", errors.Join(err, listener.Close())
	}
	return listener, net.JoinHostPort(p.Host, port), nil
}

// bindHost returns all addresses, because the host name that peers use may be a gateway's. Only a
// loopback host is bound as it is.
func bindHost(p config.Peers) string {
	if ip := net.ParseIP(p.Host); p.Host == "localhost" || ip != nil && ip.IsLoopback() {
		return p.Host
	}
	return ""
}
