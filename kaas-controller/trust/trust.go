package trust

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/retry"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

var (
	// ErrKey means that a key file in the cluster directory cannot be understood. Restore that
	// file, or remove all peer keys while no broker runs: the next controller makes a new one.
	ErrKey = errors.New("peer key cannot be read")

	errNoKey = errors.New("the cluster directory has no peer key")
)

// The intervals between listings of the directory: before the first key exists, and afterwards. In
// a new cluster, successive controllers may each create a key. A controller that knows only its own
// key cannot be joined until it lists the directory again.
const (
	waitInterval = 100 * time.Millisecond
	readInterval = time.Second
	tellAgain    = time.Minute // between log lines for an unchanged error

	// After startPhase a new key is rare, and each listing costs calls to the file server.
	startPhase       = 15 * time.Second
	lateReadInterval = 10 * time.Second
)

// Options identify a broker and its cluster.
type Options struct {
	Root      vfs.Dir // the cluster directory
	ClusterID string
	Node      int32
	Now       func() time.Time // nil: time.Now
	Logger    zerolog.Logger   // warns of keys that cannot be read
}

// Trust holds a broker's certificate, and the authorities that verify its peers. It is safe for
// concurrent use.
type Trust struct {
	options Options
	present atomic.Pointer[credentials]
}

// credentials come from one reading of the keys.
type credentials struct {
	keys        []key
	authorities *x509.CertPool
	own         *tls.Certificate
	made        time.Time
}

// Open waits until the cluster directory has a key, and derives a certificate from it.
func Open(ctx context.Context, o Options) (*Trust, error) {
	if o.Root == nil {
		return nil, errors.New("read peer keys: Options.Root is nil")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	t := &Trust{options: o}
	for {
		err := t.refresh()
		if !errors.Is(err, errNoKey) {
			return t, err
		}
		if retry.Sleep(ctx, waitInterval) != nil {
			return nil, fmt.Errorf("wait for the controller to make a peer key: %w", ctx.Err())
		}
	}
}

// Run reloads the keys and renews the certificate until ctx ends. Before it returns, it waits for a
// file call in flight.
func (t *Trust) Run(ctx context.Context) {
	ticker := time.NewTicker(readInterval)
	defer ticker.Stop()
	late := time.AfterFunc(startPhase, func() { ticker.Reset(lateReadInterval) })
	defer late.Stop()
	var logged string
	var loggedAt time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		// After an error, the last keys stay in use.
		err := t.refresh()
		if err == nil || (err.Error() == logged && time.Since(loggedAt) < tellAgain) {
			continue
		}
		logged = err.Error()
		loggedAt = time.Now()
		t.options.Logger.Warn().Err(err).Msg("peer keys could not be read again")
	}
}

func (t *Trust) refresh() error {
	now := t.options.Now()
	present := t.present.Load()
	var known []key
	if present != nil {
		known = present.keys
	}
	keys, err := readKeys(t.options.Root, known)
	if err != nil {
		return err
	}
	if len(keys) == 0 {
		return errNoKey
	}
	if slices.EqualFunc(keys, known, sameKey) && now.Sub(present.made).Abs() < renewalAfter {
		return nil
	}
	next := &credentials{keys: keys, authorities: x509.NewCertPool(), made: now}
	for i, k := range keys {
		a, err := newAuthority(k, t.options.ClusterID)
		if err != nil {
			return err
		}
		next.authorities.AddCert(a.certificate)
		if i > 0 {
			continue
		}
		next.own, err = a.issue(t.options.Node, now)
		if err != nil {
			return err
		}
	}
	t.present.Store(next)
	return nil
}

// ServerTLS configures the peer port. A caller needs a broker certificate of this cluster, except
// on loopback, where operators call. Peer returns the node id that a caller has proved.
func (t *Trust) ServerTLS() *tls.Config {
	outer := t.config()
	// net/http adds these to outer only, after they were copied.
	outer.NextProtos = []string{"h2", "http/1.1"}
	outer.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		present := t.present.Load()
		c := outer.Clone()
		c.GetConfigForClient = nil
		c.Certificates = []tls.Certificate{*present.own}
		c.ClientCAs = present.authorities
		c.ClientAuth = tls.RequireAndVerifyClientCert
		if isLoopback(hello.Conn.RemoteAddr()) {
			c.ClientAuth = tls.VerifyClientCertIfGiven
		}
		return c, nil
	}
	return outer
}

// Anyone makes ClientTLS accept any broker of the cluster.
const Anyone int32 = -1

// ClientTLS configures calls to a broker, which must present this cluster's certificate for that
// node, or for any node with Anyone. Call it again for each connection, to get the newest keys.
func (t *Trust) ClientTLS(node int32) *tls.Config {
	present := t.present.Load()
	c := t.config()
	c.ServerName = nodeName(node)
	c.RootCAs = present.authorities
	c.Certificates = []tls.Certificate{*present.own}
	return c
}

func (t *Trust) config() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		Time:       t.options.Now,
		// A resumed session would outlive the key that authenticated it.
		SessionTicketsDisabled: true,
	}
}

func isLoopback(address net.Addr) bool {
	tcp, ok := address.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}
