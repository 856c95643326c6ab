// Package rawconn sends single Kafka requests. Unlike a client library it never retries, changes a
// version or looks for another broker, and it starts no goroutine, so it works in virtual time.
package rawconn

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxFrame is above every response, and below the size that the first bytes of TLS and HTTP spell.
const maxFrame = 256 << 20

var (
	// ErrNoFrame means that the peer speaks another protocol.
	ErrNoFrame = errors.New("the size is not that of a Kafka response")
	// ErrMalformed means that a frame is not the expected response.
	ErrMalformed = errors.New("malformed response")
)

// Conn is a connection to a broker. One goroutine may send while another one receives.
type Conn struct {
	net.Conn
	// Correlation is the correlation id of the last request that was sent.
	Correlation int32
	clientID    string
}

// New uses an open connection.
func New(conn net.Conn, clientID string) *Conn { return &Conn{Conn: conn, clientID: clientID} }

// Dial opens a TCP connection.
func Dial(address, clientID string, timeout time.Duration) (*Conn, error) {
	conn, err := net.DialTimeout("tcp", address, timeout) //nolint:noctx // the timeout is enough
	if err != nil {
		return nil, err
	}
	return New(conn, clientID), nil
}

// Encode returns a request with its size and header. An empty client id is sent as null. The
// result is nil if a field is too long.
func Encode(request kmsg.Request, clientID string, correlation int32) []byte {
	if clientID == "" {
		return kmsg.NewRequestFormatter().AppendRequest(nil, request, correlation)
	}
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, request, correlation)
}

// Sized puts the size before a frame.
func Sized(frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}

// Send writes a request with the next correlation id.
func (c *Conn) Send(request kmsg.Request) error {
	frame := Encode(request, c.clientID, c.Correlation+1)
	if frame == nil {
		return fmt.Errorf("encode %s: a field is too long", kmsg.NameForKey(request.Key()))
	}
	c.Correlation++
	_, err := c.Write(frame)
	return err
}

// Call sends a request and waits up to timeout for its response.
func (c *Conn) Call(request kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	if err := c.Send(request); err != nil {
		return nil, err
	}
	response, _, err := c.Response(request, timeout)
	return response, err
}

// Response reads the response to the last request that was sent. It also returns the encoded body.
func (c *Conn) Response(request kmsg.Request, timeout time.Duration) (kmsg.Response, []byte, error) {
	frame, err := c.Receive(timeout)
	if err != nil {
		return nil, nil, err
	}
	if got := Correlation(frame); got != c.Correlation {
		return nil, nil, fmt.Errorf("%w: correlation id %d, want %d", ErrMalformed, got, c.Correlation)
	}
	response := request.ResponseKind()
	body, err := Decode(frame, response)
	return response, body, err
}

// Receive reads one frame, and returns it without its size.
func (c *Conn) Receive(timeout time.Duration) ([]byte, error) {
	size, err := c.ReadSize(timeout)
	if err != nil {
		return nil, err
	}
	frame := make([]byte, size)
	_, err = io.ReadFull(c.Conn, frame)
	return frame, err
}

// ReadSize begins a frame that the caller reads by itself. The timeout covers the whole frame.
func (c *Conn) ReadSize(timeout time.Duration) (int, error) {
	_ = c.SetReadDeadline(time.Now().Add(timeout)) // the read reports a closed connection
	var prefix [4]byte
	if _, err := io.ReadFull(c.Conn, prefix[:]); err != nil {
		return 0, err
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if size < 4 || size > maxFrame {
		return 0, fmt.Errorf("%w: %d", ErrNoFrame, size)
	}
	return int(size), nil
}

// Correlation is the correlation id of a frame that Receive has returned.
func Correlation(frame []byte) int32 { return int32(binary.BigEndian.Uint32(frame)) }

// Decode fills a response, whose version is set, from a frame of Receive. It returns the body.
func Decode(frame []byte, response kmsg.Response) ([]byte, error) {
	body := frame[4:]
	if response.IsFlexible() && response.Key() != kmsg.ApiVersions.Int16() { // it keeps the oldest header
		if len(body) == 0 || body[0] != 0 {
			return nil, fmt.Errorf("%w: the header has no empty tag buffer: %.200x", ErrMalformed, frame)
		}
		body = body[1:]
	}
	if err := response.ReadFrom(body); err != nil {
		return nil, fmt.Errorf("%w: %w: %.200x", ErrMalformed, err, frame)
	}
	return body, nil
}
