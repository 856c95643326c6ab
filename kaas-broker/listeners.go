package broker

import (
	"context"
	"net"

	"github.com/kaas-rs/kaas/kaas-broker/internal/kafka/listeners"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
	"github.com/kaas-rs/kaas/kaas-protocol"
)

func (b *Broker) bindListeners(ctx context.Context) (err error) {
	if b.sockets, err = listeners.Bind(ctx, b.config.Listeners, b.options.Listen); err != nil {
		return err
	}
	b.clientCAs = listeners.NewClientCAs()
	b.advertised = listeners.NewAdvertised(b.config.Listeners, b.sockets, b.options.Advertised)
	b.outside, err = listeners.NewOutside(b.config.Listeners, b.options.OutsideListeners, b.options.Advertised)
	return err
}

// Addr is the bound address of a listener, nil for an unknown name.
func (b *Broker) Addr(listener string) net.Addr { return b.server.Addr(listener) }

// Advertise replaces Options.Advertised while the broker runs. Connections and leaders stay as they
// are. In a cluster, clients learn the addresses as soon as a controller has heard of them. Calls
// must not overlap.
func (b *Broker) Advertise(overrides map[string]Address) {
	b.advertised.Override(overrides)
	b.cluster.Advertise()
	b.outside.SetAddresses(overrides) // last, so that the controller has the address before the broker may lead
}

// Advertised is where clients of a listener are sent, as host:port; empty for an unknown name.
func (b *Broker) Advertised(listener string) string { return b.advertised.HostPort(listener) }

func (b *Broker) watchOutsideListeners(ctx context.Context) error {
	b.outside.Watch(ctx, b.server.Certificate, func(pending []declare.Problem) { b.SetProblems("outside listeners", pending) })
	return nil
}

func (b *Broker) watchCertificates(ctx context.Context) error {
	return listeners.WatchExpiry(ctx, b.config.Listeners, b.clientCAs, b.options.MeterProvider, func(expired []declare.Problem) {
		b.SetProblems("certificates", expired)
	})
}

func (b *Broker) authenticationFailed(conn *protocol.Conn, failure protocol.AuthenticationFailure) {
	b.audit.AuthenticationFailed(conn, failure)
	b.clientCAs.AuthenticationFailed(conn.Listener(), failure.Err)
}
