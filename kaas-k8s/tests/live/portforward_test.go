package live

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// dialForwarded connects to a broker's plaintext listener from outside the cluster's network. Each
// connection has its own `kubectl port-forward`, so a replaced pod breaks only its own connections.
func (n *namespace) dialForwarded(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	conn, err := n.forward(ctx, address)
	if err != nil {
		// Clients retry only errors that they recognize as those of a dial.
		return nil, &net.OpError{Op: "dial", Net: network, Err: fmt.Errorf("forward to %s: %w", address, err)}
	}
	return conn, nil
}

func (n *namespace) forward(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	// Brokers advertise POD.kaas-brokers.NAMESPACE.svc, and other names are those of Services.
	name, domain, _ := strings.Cut(host, ".")
	target := "service/" + name
	if strings.HasPrefix(domain, "kaas-brokers.") {
		target = "pod/" + name
	}
	kubectl := exec.Command("kubectl", "--namespace", n.name, "port-forward", "--address", "127.0.0.1", target, ":"+port)
	var problems bytes.Buffer
	kubectl.Stderr = &problems
	output, err := kubectl.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := kubectl.Start(); err != nil {
		return nil, err
	}
	stop := sync.OnceFunc(func() {
		_ = kubectl.Process.Kill()
		_ = kubectl.Wait()
	})
	defer context.AfterFunc(ctx, stop)()
	conn, err := dialAnnounced(ctx, output)
	if err != nil {
		stop()
		return nil, fmt.Errorf("%w: %s", err, problems.String())
	}
	return forwardedConn{conn, stop}, nil
}

// dialAnnounced connects to the local address that kubectl prints. kubectl accepts a connection
// before it reaches the pod, so an ApiVersions request checks that a broker is listening.
func dialAnnounced(ctx context.Context, output io.Reader) (net.Conn, error) {
	var local string
	if _, err := fmt.Fscanf(bufio.NewReader(output), "Forwarding from %s", &local); err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", local)
	if err != nil {
		return nil, err
	}
	var size uint32
	_, err = conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 0))
	if err == nil {
		err = binary.Read(conn, binary.BigEndian, &size)
	}
	if err == nil {
		_, err = io.CopyN(io.Discard, conn, int64(size))
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// forwardedConn stops its kubectl when it is closed.
type forwardedConn struct {
	net.Conn
	stop func()
}

func (c forwardedConn) Close() error {
	defer c.stop()
	return c.Conn.Close()
}
