package exactlyonce

import (
	"encoding/binary"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// lateOneIn is the share of a producer's requests that the network delays.
	lateOneIn = 8
	// lateByAtMost is how many later requests can overtake a delayed one, after its retry.
	lateByAtMost = 6
	// lateResponseTimeout bounds the wait for the broker to handle a delayed request.
	lateResponseTimeout = 500 * time.Millisecond
)

// lateNetwork delays some requests of one producer until their retry has succeeded (KAFKA-17754).
// The client sees a reset. The broker's end of the connection stays open until it has answered, so
// the broker cannot see that the client has given up.
type lateNetwork struct {
	spared *atomic.Bool

	mu      sync.Mutex
	random  *rand.Rand
	delayed []*lateRequest
}

// lateRequest is a request that has not arrived yet.
type lateRequest struct {
	conn    net.Conn
	bytes   []byte
	retried bool
	ahead   int // requests of other APIs that will still overtake it
}

func keyOfRequest(request []byte) kmsg.Key { return kmsg.Key(binary.BigEndian.Uint16(request[4:])) }

func isOfProducer(request []byte) bool {
	keys := []kmsg.Key{kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.Produce, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn}
	return len(request) >= 6 && slices.Contains(keys, keyOfRequest(request))
}

// overtake returns the delayed requests that arrive right before this one. A client that has
// repeated a request and goes on to another API has had its response.
func (n *lateNetwork) overtake(request []byte) (due []*lateRequest) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, late := range n.delayed {
		switch {
		case keyOfRequest(late.bytes) == keyOfRequest(request):
			late.retried = true
		case late.retried && late.ahead == 0:
			due = append(due, late)
		case late.retried:
			late.ahead--
		}
	}
	n.delayed = slices.DeleteFunc(n.delayed, func(late *lateRequest) bool { return slices.Contains(due, late) })
	return due
}

// delays decides whether a request is delayed, and then keeps it.
func (n *lateNetwork) delays(conn net.Conn, request []byte) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.spared.Load() || n.random.IntN(lateOneIn) > 0 {
		return false
	}
	n.delayed = append(n.delayed, &lateRequest{conn: conn, bytes: slices.Clone(request), ahead: n.random.IntN(lateByAtMost)})
	return true
}

// arrive delivers the request. If the broker is unreachable now, the request is lost.
func (r *lateRequest) arrive() {
	defer r.conn.Close()
	_ = r.conn.SetDeadline(time.Now().Add(lateResponseTimeout))
	if _, err := r.conn.Write(r.bytes); err == nil {
		_, _ = r.conn.Read(make([]byte, 1))
	}
}

// lateConn is the client's end of a connection through a lateNetwork.
type lateConn struct {
	net.Conn
	network *lateNetwork
	isReset atomic.Bool
}

func reset(operation string) error {
	return &net.OpError{Op: operation, Net: "tcp", Err: os.NewSyscallError(operation, syscall.ECONNRESET)}
}

// Write is called with whole requests.
func (c *lateConn) Write(p []byte) (int, error) {
	if c.isReset.Load() {
		return 0, reset("write")
	}
	if !isOfProducer(p) {
		return c.Conn.Write(p)
	}
	for _, late := range c.network.overtake(p) {
		late.arrive()
	}
	if !c.network.delays(c.Conn, p) {
		return c.Conn.Write(p)
	}
	c.isReset.Store(true)
	_ = c.SetReadDeadline(time.Now()) // This ends a Read that is waiting.
	return len(p), nil
}

func (c *lateConn) Read(p []byte) (n int, err error) {
	if !c.isReset.Load() {
		n, err = c.Conn.Read(p)
	}
	if c.isReset.Load() {
		return 0, reset("read")
	}
	return n, err
}

// Close leaves a connection with a delayed request to the network.
func (c *lateConn) Close() error {
	if c.isReset.Load() {
		return nil
	}
	return c.Conn.Close()
}
