package memnet

import (
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"
)

// connection is one end of a connection. Writes never block, so the write deadline is ignored.
type connection struct {
	network       *Network
	in, out       *wire
	host          netip.Addr // which may differ from local: that can be loopback
	link          link
	local, remote netip.AddrPort
}

func (c *connection) Read(p []byte) (int, error)  { return c.in.read(p) }
func (c *connection) Write(p []byte) (int, error) { return c.out.write(p) }

func (c *connection) Close() error {
	c.network.mu.Lock()
	delete(c.network.open, c)
	c.network.mu.Unlock()
	c.in.abandon()
	c.out.end()
	return nil
}

func (c *connection) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *connection) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *connection) SetDeadline(at time.Time) error     { return c.SetReadDeadline(at) }
func (c *connection) SetReadDeadline(at time.Time) error { c.in.readUntil(at); return nil }
func (*connection) SetWriteDeadline(time.Time) error     { return nil }

// wire is one direction of a connection. It buffers written bytes until they are read, as a kernel
// does.
type wire struct {
	mu       sync.Mutex
	changed  sync.Cond
	buffer   []byte
	ended    bool // closed by the writer: the reader gets EOF after the last byte
	left     bool // closed by the reader
	cut      bool // nothing arrives while the link is cut
	deadline time.Time
	alarm    *time.Timer
}

func newWire() *wire {
	w := &wire{}
	w.changed.L = &w.mu
	return w
}

func (w *wire) read(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		switch {
		case w.left:
			return 0, net.ErrClosed
		case !w.deadline.IsZero() && !time.Now().Before(w.deadline):
			return 0, os.ErrDeadlineExceeded
		case !w.cut && len(w.buffer) > 0:
			n := copy(p, w.buffer)
			w.buffer = w.buffer[n:]
			return n, nil
		case !w.cut && w.ended:
			return 0, io.EOF
		}
		w.changed.Wait()
	}
}

func (w *wire) write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended || (w.left && !w.cut) {
		return 0, net.ErrClosed
	}
	w.buffer = append(w.buffer, p...)
	w.changed.Broadcast()
	return len(p), nil
}

func (w *wire) size() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.buffer)
}

func (w *wire) end() { w.change(func() { w.ended = true }) }

func (w *wire) abandon() {
	w.change(func() {
		w.left = true
		w.buffer = nil
		if w.alarm != nil {
			w.alarm.Stop()
		}
	})
}

func (w *wire) setCut(cut bool) { w.change(func() { w.cut = cut }) }

func (w *wire) readUntil(deadline time.Time) {
	w.change(func() {
		w.deadline = deadline
		if w.alarm != nil {
			w.alarm.Stop()
			w.alarm = nil
		}
		if !deadline.IsZero() && !w.left {
			w.alarm = time.AfterFunc(time.Until(deadline), func() { w.change(func() {}) })
		}
	})
}

func (w *wire) change(state func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	state()
	w.changed.Broadcast()
}
