package simulation

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// connection sends requests to the coordinator of a group. Unlike a client library it never repeats
// or changes one, so the judge knows every request that a broker may have seen.
type connection struct {
	group     string
	bootstrap []string
	dial      func(ctx context.Context, network, address string) (net.Conn, error)
	random    *rand.Rand
	timeout   time.Duration
	conn      net.Conn // nil until the coordinator is found
}

func (r *run) connect(group string, random *rand.Rand) *connection {
	return &connection{
		group: group, bootstrap: r.cluster.Bootstrap(), dial: r.cluster.Client(groupMembers), random: random,
		// Some clients give up on a frozen broker, and some are still waiting when it thaws.
		timeout: randomDuration(random, time.Second, 8*time.Second),
	}
}

// open finds the coordinator unless it is connected, and reports whether it is now.
func (c *connection) open() bool {
	if c.conn != nil {
		return true
	}
	if !c.dialTo(c.bootstrap[c.random.IntN(len(c.bootstrap))]) {
		return false
	}
	found, err := exchange[*kmsg.FindCoordinatorResponse](c, &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: c.group}, time.Second)
	c.close()
	return err == nil && found.ErrorCode == 0 && c.dialTo(fmt.Sprintf("%s:%d", found.Host, found.Port))
}

func (c *connection) dialTo(address string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	c.conn, _ = c.dial(ctx, "tcp", address)
	return c.conn != nil
}

func (c *connection) close() {
	if c.conn != nil {
		_ = c.conn.Close()
		c.conn = nil
	}
}

// moved reports whether a code sends the client to look for the coordinator again, and prepares
// that. The request may have taken effect all the same.
func (c *connection) moved(code int16) bool {
	switch code {
	case kerr.NotCoordinator.Code, kerr.CoordinatorNotAvailable.Code, kerr.CoordinatorLoadInProgress.Code:
		c.close()
		return true
	default:
		return false
	}
}

// exchange sends a request on an open connection and reads its response. An error closes the
// connection.
func exchange[R kmsg.Response](c *connection, request kmsg.Request, timeout time.Duration) (response R, err error) {
	defer func() {
		if err != nil {
			c.close()
		}
	}()
	if err := c.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return response, err
	}
	if _, err := c.conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("member")).AppendRequest(nil, request, 0)); err != nil {
		return response, err
	}
	var size [4]byte
	if _, err := io.ReadFull(c.conn, size[:]); err != nil {
		return response, err
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(c.conn, frame); err != nil {
		return response, err
	}
	const header = 5 // the correlation id and no tagged fields: all versions used here are flexible
	response = request.ResponseKind().(R)
	return response, response.ReadFrom(frame[header:])
}

// randomDuration is at least low and below high.
func randomDuration(random *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(random.Int64N(int64(high-low)))
}
