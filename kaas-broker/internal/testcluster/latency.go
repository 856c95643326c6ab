package testcluster

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/kaas-rs/kaas/kaas-controller/memnet"
)

// latency bounds the time that something is on its way. Without any, a client that is refused and
// asks again at once would stop the time of a bubble.
const latency = 400 * time.Microsecond

// distant is a connection on which what arrives was on its way for some time.
type distant struct {
	net.Conn
	cluster *Cluster
	way     string // from where to where
	// resets: the end of the other side is a reset. franz-go takes an orderly end before the first
	// answer for a listener that wants TLS, and gives records up.
	resets bool
}

func newDistant(conn net.Conn, c *Cluster, resets bool) distant {
	return distant{conn, c, conn.RemoteAddr().String() + conn.LocalAddr().String(), resets}
}

func (d distant) Read(p []byte) (int, error) {
	n, err := d.Conn.Read(p)
	time.Sleep(d.cluster.Chance(latency, d.way))
	if errors.Is(err, io.EOF) && d.resets {
		err = &net.OpError{Op: "read", Net: "tcp", Err: os.NewSyscallError("read", syscall.ECONNRESET)}
	}
	return n, err
}

type distantListener struct {
	net.Listener
	cluster *Cluster
}

func (l distantListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newDistant(conn, l.cluster, false), nil
}

// dial connects a broker or, where the end of the other side shall be a reset, a client.
func (c *Cluster) dial(ctx context.Context, from *memnet.Host, address string, resets bool) (net.Conn, error) {
	time.Sleep(time.Microsecond + c.Chance(latency, address))
	conn, err := from.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return newDistant(conn, c, resets), nil
}
