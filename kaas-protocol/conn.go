package protocol

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Anonymous is the principal of a connection on a listener without authentication.
const Anonymous = auth.Anonymous

// ConnInfo is what is known of a connection when it has been accepted.
type ConnInfo struct {
	// ID is unique within the process: local address, remote address and a counter.
	ID string
	// Listener is the name of the listener that accepted the connection.
	Listener string
	// Local and Remote are the addresses of both ends.
	Local, Remote net.Addr
	// TLS is the state after the handshake; nil on plaintext connections.
	TLS *tls.ConnectionState
	// Subject is the client's identity. It has no principal before authentication. Its address
	// defaults to that of Remote.
	Subject auth.Subject
	// ClientID is the client id until a request names another.
	ClientID string
	// Draining is closed when the server begins to drain. It may be nil.
	Draining <-chan struct{}
}

// Conn is a connection as handlers see it. It is safe for concurrent use.
type Conn struct {
	info        transportInfo
	saslSession *saslSession // nil without SASL
	subject     atomic.Pointer[auth.Subject]
	clientID    atomic.Pointer[string]
	negotiated  atomic.Bool
	accepted    time.Time

	mutex    sync.Mutex
	expires  time.Time
	software struct{ name, version string }
	onClose  list.List // of func()
}

// transportInfo is ConnInfo without the subject, which changes and is not comparable.
type transportInfo struct {
	ID, Listener  string
	Local, Remote net.Addr
	TLS           *tls.ConnectionState
	Draining      <-chan struct{}
}

// NewConn returns a Conn that belongs to no socket, for tests of handlers and for calls from within
// the process.
func NewConn(info ConnInfo) *Conn {
	c := &Conn{info: transportInfo{info.ID, info.Listener, info.Local, info.Remote, info.TLS, info.Draining}}
	c.accepted = time.Now()
	c.setSubject(info.Subject)
	c.noteClientID(new(info.ClientID))
	return c
}

// setSubject adds the client's address, which no authentication knows better.
func (c *Conn) setSubject(s auth.Subject) {
	if !s.Addr.IsValid() && c.info.Remote != nil {
		if remote, err := netip.ParseAddrPort(c.info.Remote.String()); err == nil {
			s.Addr = remote.Addr().Unmap()
		}
	}
	c.subject.Store(&s)
}

// ID is unique within the process and suitable for logs.
func (c *Conn) ID() string { return c.info.ID }

// Accepted is when the server accepted the connection, or when NewConn was called.
func (c *Conn) Accepted() time.Time { return c.accepted }

// Listener is the name of the listener that accepted the connection: answers that name brokers use
// that listener's advertised address.
func (c *Conn) Listener() string { return c.info.Listener }

// Local is the address of this end.
func (c *Conn) Local() net.Addr { return c.info.Local }

// Remote is the address of the client's end.
func (c *Conn) Remote() net.Addr { return c.info.Remote }

// TLS is the state after the handshake, nil on plaintext connections.
func (c *Conn) TLS() *tls.ConnectionState { return c.info.TLS }

// Draining is closed when the server begins to drain. A long poll should then respond with what it
// has. It is nil for a Conn without a server.
func (c *Conn) Draining() <-chan struct{} { return c.info.Draining }

// OnClose has the server call f once the connection has ended and its last FinishFunc has returned.
// Only a handler of this connection may call it, and f must not block. stop cancels the call, unless
// it is about to begin. A Conn without a server never closes.
func (c *Conn) OnClose(f func()) (stop func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	element := c.onClose.PushBack(f)
	return func() {
		c.mutex.Lock()
		defer c.mutex.Unlock()
		c.onClose.Remove(element)
	}
}

func (c *Conn) closed() {
	var calls []func()
	c.mutex.Lock()
	for c.onClose.Len() > 0 {
		calls = append(calls, c.onClose.Remove(c.onClose.Front()).(func()))
	}
	c.mutex.Unlock()
	for _, f := range calls {
		f()
	}
}

// Subject is the client's identity, which the caller must not change. It has no principal before
// authentication.
func (c *Conn) Subject() *auth.Subject { return c.subject.Load() }

// Principal is that of Subject, for example "User:alice"; empty before authentication.
func (c *Conn) Principal() string {
	if s := c.Subject(); s != nil { // nil in the zero Conn
		return s.Principal
	}
	return ""
}

// ClientID is the client id of the latest request that had one.
func (c *Conn) ClientID() string {
	if id := c.clientID.Load(); id != nil {
		return *id
	}
	return ""
}

func (c *Conn) noteClientID(id *string) {
	if id != nil && *id != c.ClientID() {
		c.clientID.Store(id)
	}
}

// authenticated reports whether the connection has a principal whose session has not expired.
func (c *Conn) authenticated(now time.Time) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.Principal() != "" && (c.expires.IsZero() || now.Before(c.expires))
}

// ends reports whether the session has an end.
func (c *Conn) ends() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return !c.expires.IsZero()
}

// authenticate records who the client is. From expires on only reauthentication is admitted
// (KIP-368); the zero time never expires.
func (c *Conn) authenticate(s auth.Subject, expires time.Time) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.setSubject(s)
	c.expires = expires
}

// ClientSoftware is the name and version that the client gave in ApiVersions v3 or later (KIP-511);
// empty when unknown.
func (c *Conn) ClientSoftware() (name, version string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.software.name, c.software.version
}

// SetClientSoftware records the client's software name and version.
func (c *Conn) SetClientSoftware(name, version string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.software.name, c.software.version = name, version
}

// Negotiated reports whether the client has sent ApiVersions on this connection.
func (c *Conn) Negotiated() bool { return c.negotiated.Load() }
