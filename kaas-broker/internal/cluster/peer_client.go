package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/dataplane"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peer"
	"github.com/kaas-rs/kaas/kaas-broker/internal/leader/peerlink"
	"github.com/kaas-rs/kaas/kaas-controller/assignment"
	"github.com/kaas-rs/kaas/kaas-controller/election"
	"github.com/kaas-rs/kaas/kaas-controller/session"
	"github.com/kaas-rs/kaas/kaas-controller/trust"
)

const handshakeTimeout = 5 * time.Second

// peerClient connects to other brokers with this broker's certificate. It is safe for concurrent use.
type peerClient struct {
	dial  func(ctx context.Context, network, address string) (net.Conn, error) // nil: TCP
	links *peerlink.Links

	// nil before open.
	trust  atomic.Pointer[trust.Trust]
	http   atomic.Pointer[http.Client]
	client atomic.Pointer[peer.Client]
}

// measure must precede open.
func (p *peerClient) measure(o peerlink.Options) {
	o.Dial = p.dial
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	o.DialTLS = p.dialTLS("http/1.1")
	p.links = peerlink.New(o)
}

func (p *peerClient) open(certificates *trust.Trust) {
	client := session.NewHTTPClient(new(tls.Config), nil)
	client.Transport.(*http.Transport).DialTLSContext = p.dialTLS("h2")
	p.http.Store(client)
	p.client.Store(peer.NewClient(peer.ClientOptions{HTTP: client}))
	p.trust.Store(certificates)
}

func (p *peerClient) ready() bool { return p.trust.Load() != nil }

// connect opens a connection to a broker's peer port.
func (p *peerClient) connect(ctx context.Context, network, address string) (net.Conn, error) {
	return p.links.Dial(ctx, network, address)
}

// dialTLS gives each connection the current keys and certificate, which change while a broker runs.
func (p *peerClient) dialTLS(protocol string) peerlink.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		plain, err := p.connect(ctx, network, address)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
		defer cancel()
		config := p.clientTLS(trust.Anyone)
		config.NextProtos = []string{protocol}
		conn := tls.Client(plain, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			_ = plain.Close()
			return nil, fmt.Errorf("TLS handshake: %w", err)
		}
		return conn, nil
	}
}

// clientTLS requires the server to prove that node id.
func (p *peerClient) clientTLS(node int32) *tls.Config { return p.trust.Load().ClientTLS(node) }

// at returns the broker with that peer address.
func (p *peerClient) at(address string) peer.Service { return p.client.Load().At(address) }

// mirrorAt is at for the calls of mirrors.
func (p *peerClient) mirrorAt(address string) peer.MirrorService {
	return p.client.Load().MirrorAt(address)
}

func (p *peerClient) shareAt(address string) peer.ShareService {
	return p.client.Load().ShareAt(address)
}

// release asks a leader to hand a partition over.
func (p *peerClient) release(ctx context.Context, address string, k assignment.Key, epoch int32) error {
	return p.at(address).Release(ctx, k, epoch)
}

// askIfController returns nil if the broker at an address confirms that it is the active
// controller.
func (p *peerClient) askIfController(ctx context.Context, address string) error {
	if !p.ready() {
		return dataplane.ErrStarting
	}
	active, err := session.Ask(ctx, address, p.clientTLS(trust.Anyone), p.dial)
	if err == nil && !active {
		err = election.ErrNotController
	}
	return err
}

// ping connects to a broker, which has to prove its node id.
func (p *peerClient) ping(ctx context.Context, node int32, address string) error {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	_, err := session.Ask(ctx, address, p.clientTLS(node), p.dial)
	return err
}

// refuses reports whether a peer port is closed.
func (p *peerClient) refuses(ctx context.Context, address string) bool {
	conn, err := p.connect(ctx, "tcp", address)
	if err != nil {
		return errors.Is(err, syscall.ECONNREFUSED)
	}
	_ = conn.Close()
	return false
}
