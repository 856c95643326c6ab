package live

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// tcpDialer has the timeout of franz-go's own dialer.
var tcpDialer = &net.Dialer{Timeout: 10 * time.Second}

// hasDNSCache reports whether this is the suite whose brokers wait for DNS, as the chart's do.
func hasDNSCache() bool { return os.Getenv("KAAS_LIVE_NODE_SCRIPT") != "" }

// retryMissingNames makes up for noSettling. Without the brokers' wait, a new pod can coordinate a
// group before DNS has its name. franz-go retries that only if the error is marked as temporary.
func retryMissingNames(dial func(context.Context, string, string) (net.Conn, error)) kgo.Opt {
	if hasDNSCache() {
		return kgo.Dialer(dial)
	}
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
			temporary := &net.DNSError{Err: lookup.Err, Name: lookup.Name, IsTemporary: true}
			return nil, &net.OpError{Op: "dial", Net: network, Err: temporary}
		}
		return conn, err
	})
}
