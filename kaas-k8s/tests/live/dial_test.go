package live

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"time"
)

const dialTimeout = 10 * time.Second // as franz-go's own dialer has

// hasDNSCache reports whether this is the suite whose brokers wait for DNS, as the chart's do.
func hasDNSCache() bool { return os.Getenv("KAAS_LIVE_NODE_SCRIPT") != "" }

// dialPod makes up for noSettling. Without its wait, a new pod can coordinate a group before a busy
// kubelet has published its address, and franz-go does not retry a name that does not exist.
func dialPod(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound && !hasDNSCache() {
		return nil, &net.OpError{Op: "dial", Net: network, Err: &net.DNSError{Err: lookup.Err, Name: lookup.Name, IsTemporary: true}}
	}
	return conn, err
}

// dialPodWithTLS is dialPod for a TLS listener.
func dialPodWithTLS(config *tls.Config) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		conn, err := dialPod(ctx, network, address)
		if err != nil {
			return nil, err
		}
		named := config.Clone()
		named.ServerName, _, _ = net.SplitHostPort(address) // dialPod has accepted it
		encrypted := tls.Client(conn, named)
		if err := encrypted.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return encrypted, nil
	}
}
