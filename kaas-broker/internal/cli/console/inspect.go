package console

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-codec"
)

// The sizes of a frame's length, and of the start of a request: that, key, version, correlation ID.
const lengthSize, requestStartSize = 4, 12

// inspectFetches makes a client dial like the scout, and pass each Fetch and ShareFetch response to
// inspect before it reads it. franz-go has no hook that shows the batches.
func inspectFetches(scout *kgo.Client, inspect func(kmsg.Response) (changed bool)) []kgo.Opt {
	dial := scout.OptValue(kgo.Dialer).(func(context.Context, string, string) (net.Conn, error)) // includes TLS
	return []kgo.Opt{kgo.DialTLSConfig(nil), kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &inspectedConn{Conn: conn, inspect: inspect}, nil
	})}
}

type inspectedConn struct {
	net.Conn

	inspect  func(kmsg.Response) (changed bool)
	expected sync.Map // of a fetch's correlation ID to its empty kmsg.Response
	unread   []byte   // of the current response
}

// Write takes one whole request, as franz-go writes them.
func (c *inspectedConn) Write(request []byte) (int, error) {
	if len(request) >= requestStartSize {
		header := kbin.Reader{Src: request[lengthSize:]}
		if key := kmsg.Key(header.Int16()); key == kmsg.Fetch || key == kmsg.ShareFetch {
			response := key.Response()
			response.SetVersion(header.Int16())
			c.expected.Store(header.Int32(), response)
		}
	}
	return c.Conn.Write(request)
}

// Read loses its place after an error, but then franz-go closes the connection.
func (c *inspectedConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		var frame bytes.Buffer
		if _, err := io.CopyN(&frame, c.Conn, lengthSize); err != nil {
			return 0, err
		}
		if _, err := io.CopyN(&frame, c.Conn, int64(binary.BigEndian.Uint32(frame.Bytes()))); err != nil {
			return 0, err
		}
		c.unread = c.inspected(frame.Bytes())
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *inspectedConn) inspected(frame []byte) []byte {
	body := kbin.Reader{Src: frame[lengthSize:]}
	expected, found := c.expected.LoadAndDelete(body.Int32())
	if !found {
		return frame
	}
	response := expected.(kmsg.Response)
	if response.IsFlexible() {
		kmsg.SkipTags(&body)
	}
	if response.ReadFrom(body.Src) != nil || !c.inspect(response) {
		return frame
	}
	// The body was decoded from one frame, so nothing but a string can be too long.
	frame = codec.AppendResponseBody(slices.Clip(frame[:len(frame)-len(body.Src)]), response)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-lengthSize))
	return frame
}
