package protocol

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// socket is the transport of a connection. A write continues for as long as the peer accepts bytes,
// however slowly, and fails after sendTimeout without progress. A response that holds memory which
// other requests wait for must also keep a minimum rate (pace). TLS runs on top of the socket, so
// that the deadline never cuts a TLS record.
type socket struct {
	net.Conn
	sendTimeout time.Duration
	pace        atomic.Pointer[pace]
	raw         syscall.RawConn // nil when the transport is no socket of the operating system
	sendingFile sync.RWMutex    // locked during sendFile
}

func newSocket(transport net.Conn, sendTimeout time.Duration) *socket {
	s := &socket{Conn: transport, sendTimeout: sendTimeout}
	if system, is := transport.(syscall.Conn); is {
		if raw, err := system.SyscallConn(); err == nil {
			s.raw = raw
		}
	}
	return s
}

// Write writes all of p.
func (s *socket) Write(p []byte) (int, error) {
	now := time.Now()
	written, taken := 0, now
	for {
		pace, timeout := s.pace.Load(), s.sendTimeout
		if pace != nil {
			timeout = min(timeout, lookInterval)
		}
		if !pace.fastEnough() {
			return written, errSlowClient
		}
		if err := s.SetWriteDeadline(now.Add(timeout)); err != nil {
			return written, err
		}
		n, err := s.Conn.Write(p[written:])
		written += n
		if pace != nil {
			pace.add(n, time.Since(now))
		}
		if err == nil || !errors.Is(err, os.ErrDeadlineExceeded) {
			return written, err
		}
		now = time.Now()
		if n > 0 {
			taken = now
		}
		if now.Sub(taken) >= s.sendTimeout {
			return written, errSlowClient
		}
	}
}

// Close does not wait for sendfile, which may hang in the file. Go closes a descriptor only after
// that call, so the client is sent a FIN first.
func (s *socket) Close() error {
	if !s.sendingFile.TryRLock() {
		defer func() { go s.Conn.Close() }()
		return s.closeWrite()
	}
	defer s.sendingFile.RUnlock()
	return s.Conn.Close()
}

// closeWrite sends FIN; errors.ErrUnsupported when the transport cannot.
func (s *socket) closeWrite() error {
	if half, is := s.Conn.(interface{ CloseWrite() error }); is {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// resetOnClose makes the client read an error instead of EOF. Franz-go mistakes an EOF before the
// first response for wrong TLS or SASL settings, and fails the request that it has just sent
// instead of trying another broker.
//
// It also fails the next write on an idle connection. Franz-go then reconnects at once, whereas a
// request that it could write costs a backoff of up to a second.
func (s *socket) resetOnClose() {
	if transport, is := s.Conn.(interface{ SetLinger(seconds int) error }); is {
		_ = transport.SetLinger(0) // on failure, the client reads EOF
	}
}
