package protocol

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/trace"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// Config configures a Server.
type Config struct {
	// Listeners to open; at least one, with distinct names.
	Listeners []Listener
	// APIs are the handlers, one for each key.
	APIs []API
	// Features are listed in ApiVersions responses (KIP-584).
	Features []Feature
	// CurrentFeatures replaces Features if levels can change at run time. The epoch must grow with
	// each change. It must not block.
	CurrentFeatures func() (features []Feature, epoch int64)
	// Limits restrict the resources that clients can use. Zero fields mean the default.
	Limits Limits
	// ConnectionMemory returns how many bytes all connections may take now. Further ones wait to be
	// accepted, and replace those that have been idle for 5 s. A connection takes 64 KiB, or 96 KiB with TLS, of which 32 KiB are for its requests.
	// It must not block. nil: no limit.
	ConnectionMemory func() int64
	// Quotas throttle clients before their requests are read. It may be nil.
	Quotas Quotas
	// AuthenticationFailed is called when a connection has ended because its TLS handshake or its
	// SASL exchange failed. It must not block, and may be nil.
	AuthenticationFailed func(*Conn, AuthenticationFailure)
	// TracerProvider receives a span for each request, which the handler's context carries. It may
	// be nil.
	TracerProvider trace.TracerProvider
	// APIVersionsV4 offers ApiVersions v4, and treats level 0 of a feature as disabled, as Kafka 4
	// does: a feature at Level 0 is not listed as finalized, and one with Lowest 0 is listed as
	// supported only from v4.
	APIVersionsV4 bool
	// Identity, if it is not nil, implies APIVersionsV4 and also offers v5. A client that expects
	// another cluster or node is then told to bootstrap again (KIP-1242).
	Identity *Identity
	// Logger receives the server's log. The zero value logs nothing.
	Logger zerolog.Logger
	// MeterProvider receives metrics; nil records none.
	MeterProvider metric.MeterProvider
	// ErrorName names a response's error code in metrics. If it is nil, the number is used.
	ErrorName func(code int16) string
}

// Feature is one of Kafka's features, whose level all brokers of a cluster share.
type Feature struct {
	Name string
	// Lowest and Highest are the levels that this broker supports.
	Lowest, Highest int16
	// Level is the finalized level.
	Level int16
}

// Listener is one address to accept connections on.
type Listener struct {
	// Name is the Kafka listener name, for example "PLAINTEXT" or "EXTERNAL".
	Name string
	// Address is host:port; an empty host means every interface, port 0 a free one.
	Address string
	// TLS makes the listener speak TLS; nil is plaintext.
	TLS *TLSConfig
	// Mechanisms are the SASL mechanisms, in the order in which they are offered. If there are
	// none, clients do not authenticate with SASL.
	Mechanisms []auth.Mechanism
	// MaxSession is the session lifetime by mechanism name, as Kafka's connections.max.reauth.ms
	// (KIP-368). The client must reauthenticate before it ends. With 0, a session lasts as long as
	// its credential.
	MaxSession map[string]time.Duration
	// FailureDelay delays the response to a failed authentication and the closing of its
	// connection, as Kafka's connection.failed.authentication.delay.ms.
	FailureDelay time.Duration
	// Principal maps a client certificate to a principal, on a TLS listener without Mechanisms. An
	// error closes the connection. Clients without a certificate are Anonymous, as are all clients
	// if it is nil.
	Principal func(certificate *x509.Certificate) (string, error)
	// MaxConnections and ConnectionRate (per second) limit this listener, in addition to the Limits
	// of the same names. Zero means no limit.
	MaxConnections int
	ConnectionRate float64
	// Open replaces net.Listen("tcp", address), for inherited sockets and in-memory transports.
	Open func(ctx context.Context, address string) (net.Listener, error)
}

// TLSConfig names the files of a TLS listener. They are reloaded when their content changes. If
// that fails, the error is logged and the previous certificate stays in use.
type TLSConfig struct {
	// CertFile and KeyFile are PEM files: the certificate chain, leaf first, and its key.
	CertFile, KeyFile string
	// ClientCAFile is a PEM file of the authorities that sign client certificates, or a directory of
	// such files named *.crt; needed unless ClientAuth is ClientAuthNone.
	ClientCAFile string
	// ClientAuth is Kafka's ssl.client.auth.
	ClientAuth ClientAuth
	// MinVersion and MaxVersion limit the TLS versions, numbered as in crypto/tls. Zero means no
	// limit. Versions below 1.2 are never used.
	MinVersion, MaxVersion uint16
	// ReloadInterval is how often the files are checked for changes; 0 means 10 s.
	ReloadInterval time.Duration
	// Decoder reads files that are not unencrypted PEM, such as key stores; nil reads PEM. With a
	// decoder a file name may be empty: the decoder then gets nil and supplies that part itself.
	Decoder TLSDecoder
	// CipherSuites names the allowed suites of TLS 1.2 as [tls.CipherSuiteName] does, separated by
	// commas. Empty means the defaults of crypto/tls, which cannot restrict the suites of TLS 1.3.
	CipherSuites string
}

// TLSDecoder decodes the contents of a TLSConfig's files, at the start and after each change.
type TLSDecoder interface {
	// KeyPair decodes CertFile and KeyFile. The result has its Leaf set.
	KeyPair(certificate, key []byte) (tls.Certificate, error)
	// CertPool decodes ClientCAFile.
	CertPool(cas []byte) (*x509.CertPool, error)
}

// ClientAuth says whether TLS clients present a certificate, as Kafka's ssl.client.auth.
type ClientAuth int

const (
	// ClientAuthNone does not ask for a certificate.
	ClientAuthNone ClientAuth = iota
	// ClientAuthRequested verifies a certificate that is given and accepts clients without one.
	ClientAuthRequested
	// ClientAuthRequired refuses clients without a valid certificate.
	ClientAuthRequired
)

// Limits restrict the resources that clients can use. A zero field means its default.
type Limits struct {
	// MaxConnections is Kafka's max.connections, over all listeners: further clients wait to be
	// accepted. Default: no limit.
	MaxConnections int
	// MaxConnectionsPerIP is Kafka's max.connections.per.ip: further connections of an address are
	// closed at once. Default: no limit; -1 admits only addresses that have an override.
	MaxConnectionsPerIP int
	// MaxConnectionsPerIPOverrides replaces MaxConnectionsPerIP for single addresses (IP literals).
	MaxConnectionsPerIPOverrides map[string]int
	// ConnectionRate is Kafka's max.connection.creation.rate, per second over all listeners: faster
	// clients wait to be accepted. Default: no limit.
	ConnectionRate float64
	// MaxIdle is Kafka's connections.max.idle.ms. A connection with a request outstanding, a parked
	// fetch or a throttle is never idle. Default 10 minutes; negative: never closed.
	MaxIdle time.Duration
	// MaxRequestBytes is Kafka's socket.request.max.bytes. Default 100 MiB.
	MaxRequestBytes int
	// MaxPlainBytes replaces MaxRequestBytes for requests other than Produce, which take many times
	// their size in memory when they are decoded and answered. Kafka has no such limit. Default 16
	// MiB, or MaxRequestBytes if that is less.
	MaxPlainBytes int
	// MaxUnauthenticatedBytes replaces MaxRequestBytes until a client has authenticated, as Kafka's
	// sasl.server.max.receive.size. Default 524288.
	MaxUnauthenticatedBytes int
	// InFlightRequests bounds the unanswered requests of one connection; no more are read. Default
	// 100.
	InFlightRequests int
	// InFlightBytes limits the bytes of one connection's unanswered requests. A single request is
	// always admitted. Default 16 MiB, about three times five requests of 1 MiB.
	InFlightBytes int64
	// TotalInFlightBytes limits the memory of all unanswered Produce requests, as Kafka's
	// queued.max.request.bytes. A request counts with its frame, 1 KiB for each entry of its lists, and
	// four times its strings. A partly received one counts with up to 32 times the bytes that have
	// arrived. The first 32 KiB of a connection's requests are its own, and do not count. One request
	// may exceed the limit when all others are waiting for memory, and much smaller ones may then take
	// another eighth. Default 48 MiB, which a disk writes in about 30 ms.
	TotalInFlightBytes int64
	// TotalPlainBytes is the same limit for all other requests, which may wait for a long time, and
	// for responses (Request.Charge). A request that needs more than both limits together closes its
	// connection at once. Default 208 MiB.
	TotalPlainBytes int64
	// Turns is how many requests and TLS handshakes compute at once. Set it to the number of cores,
	// and GOMAXPROCS higher, so that the rest of the process runs without delay under any load.
	// Handlers must then mark their waits with Pause: one that does not keeps its turn for up to 15
	// ms. Default: requests take no turns, and handshakes get a quarter of GOMAXPROCS, from one to four.
	Turns int
	// SendBufferBytes is the size of each connection's send buffer in the kernel, as Kafka's
	// socket.send.buffer.bytes. A small buffer makes sendfile faster over loopback, but limits a
	// connection to this many bytes per round trip. Default: the system's.
	SendBufferBytes int
	// SendTimeout closes a connection whose client reads nothing of a response for this long, or
	// for up to twice as long once it has begun. A client that reads below 64 KiB/s is also
	// disconnected when others wait for the memory of its large response. Default 30 s.
	SendTimeout time.Duration
	// ReceiveTimeout is the time allowed for each MiB of a request's body, plus one second per 64
	// KiB. While other requests wait for TotalInFlightBytes, a body that stalls for a second or two
	// closes its connection. Default 30 s.
	ReceiveTimeout time.Duration
	// HandshakeTimeout bounds the TLS handshake, including its wait for Turns. Default 30 s.
	HandshakeTimeout time.Duration
}
