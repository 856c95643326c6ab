package brokertest

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"

	"github.com/kaas-rs/kaas/kaas-storage/vfs"
	"github.com/kaas-rs/kaas/kaas-storage/vfs/faultfs"
)

var errKilled = errors.New("the broker was killed")

// process stands for the operating system's process of a broker: every socket and file call passes
// through it, so that kill can end them all at one moment.
type process struct {
	mutex   sync.RWMutex
	killed  bool
	sockets map[io.Closer]struct{}
}

func newProcess() *process { return &process{sockets: map[io.Closer]struct{}{}} }

// kill closes all sockets and fails all later file calls. File calls wait for the mutex meanwhile,
// so no client hears of a failed file call, and no file records a closed socket.
func (p *process) kill() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.killed = true
	for socket := range p.sockets {
		_ = socket.Close()
	}
}

// err is errKilled after kill.
func (p *process) err() error {
	p.mutex.RLock()
	defer p.mutex.RUnlock()
	if p.killed {
		return errKilled
	}
	return nil
}

// files puts the process before a file system.
func (p *process) files(fs vfs.FS) vfs.FS {
	return faultfs.NewFault(fs, func(vfs.Op) error { return p.err() })
}

// track registers a socket, or closes it if the process is dead.
func (p *process) track(socket io.Closer) error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.killed {
		_ = socket.Close()
		return net.ErrClosed
	}
	p.sockets[socket] = struct{}{}
	return nil
}

func (p *process) close(socket io.Closer) error {
	p.mutex.Lock()
	delete(p.sockets, socket)
	p.mutex.Unlock()
	return socket.Close()
}

func (p *process) listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if err := p.track(l); err != nil {
		return nil, err
	}
	return trackedListener{l, p}, nil
}

func (p *process) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if err := p.err(); err != nil {
		return nil, err
	}
	return p.adopt(new(net.Dialer).DialContext(ctx, network, address))
}

// adopt tracks the result of Accept or Dial.
func (p *process) adopt(conn net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	if err := p.track(conn); err != nil {
		return nil, err
	}
	return trackedConn{conn.(*net.TCPConn), p}, nil
}

type trackedListener struct {
	net.Listener
	process *process
}

func (l trackedListener) Accept() (net.Conn, error) { return l.process.adopt(l.Listener.Accept()) }

func (l trackedListener) Close() error { return l.process.close(l.Listener) }

// trackedConn keeps the methods of a TCP connection, which the broker uses as it does in production.
type trackedConn struct {
	*net.TCPConn
	process *process
}

func (c trackedConn) Close() error { return c.process.close(c.TCPConn) }
