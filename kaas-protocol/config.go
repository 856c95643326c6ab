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

// Config is what a Server is made from.
type Config struct {
	// Listeners to open; at least one, with distinct names.
	Listeners []Listener
	// APIs are the handlers, one row per key.
	APIs []API
	// Features are told to clients that ask for the APIs (KIP-584).
	Features []Feature
	// CurrentFeatures takes the place of Features where levels change while the server runs. The
	// epoch grows with each change. It must not block.
	CurrentFeatures func() (features []Feature, epoch int64)
	// Limits bound what clients can take; zero fields mean the default.
	Limits Limits
	// Quotas make clients wait before they are read; nil: nobody does.
	Quotas Quotas
	// TracerProvider receives a span of each request, in whose context the handler works; nil:
	// there are none.
	TracerProvider trace.TracerProvider
	// APIVersionsV4 offers ApiVersions v4, and treats level 0 of a feature as disabled, as Kafka 4
	// does: a feature at Level 0 is not listed as finalized, and one with Lowest 0 is listed as
	// supported only from v4.
	APIVersionsV4 bool
	// Logger receives what an operator should know; the zero value logs nothing.
	Logger zerolog.Logger
	// MeterProvider receives metrics; nil records none.
	MeterProvider metric.MeterProvider
	// ErrorName names an error code of a response in metrics; nil stands for its number.
	ErrorName func(code int16) string
}

// Feature is one of Kafka's features, whose level all brokers of a cluster share.
type Feature struct {
	Name string
	// Lowest and Highest are the levels that this broker could work at.
	Lowest, Highest int16
	// Level is the one that it works at.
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
	// Mechanisms are the ways to log in by SASL, in the order in which clients are told of them.
	// Without any nobody has to log in.
	Mechanisms []auth.Mechanism
	// MaxSession is how long a login counts, by the name of its mechanism, as Kafka's
	// connections.max.reauth.ms (KIP-368): then the client has to log in again on the same
	// connection. 0: for as long as what it has proved itself by.
	MaxSession map[string]time.Duration
	// FailureDelay is how long a failed login waits for its answer and its end, as Kafka's
	// connection.failed.authentication.delay.ms.
	FailureDelay time.Duration
	// Principal names who presents a client certificate, on a TLS listener without Mechanisms; an
	// error closes the connection. Clients without a certificate are Anonymous, as all are when it
	// is nil.
	Principal func(certificate *x509.Certificate) (string, error)
	// Authenticator names the principal of each new connection. It excludes Mechanisms and
	// Principal.
	//
	// Deprecated: Use Mechanisms for SASL, and Principal for client certificates.
	Authenticator Authenticator
	// MaxConnections and ConnectionRate (per second) bound this listener alone, in addition to the
	// limits of the same name; 0 is no bound.
	MaxConnections int
	ConnectionRate float64
	// Open replaces net.Listen("tcp", address), for inherited sockets and in-memory transports.
	Open func(ctx context.Context, address string) (net.Listener, error)
}

// TLSConfig names the files of a TLS listener. They are read again when their content changes; a
// pair that cannot be loaded is logged and leaves the one before in use.
type TLSConfig struct {
	// CertFile and KeyFile are PEM files: the certificate chain, leaf first, and its key.
	CertFile, KeyFile string
	// ClientCAFile is a PEM file of the authorities that sign client certificates; needed unless
	// ClientAuth is ClientAuthNone.
	ClientCAFile string
	// ClientAuth is Kafka's ssl.client.auth.
	ClientAuth ClientAuth
	// MinVersion and MaxVersion bound the versions of TLS, numbered as in crypto/tls; 0 does not.
	// None below 1.2 is ever spoken.
	MinVersion, MaxVersion uint16
	// ReloadInterval is how often the files are looked at; 0 means 10 s.
	ReloadInterval time.Duration
	// Decoder reads files that are not unencrypted PEM, such as key stores; nil reads PEM. With a
	// decoder a file name may be empty: the decoder then gets nil and supplies that part itself.
	Decoder TLSDecoder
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

// Limits bound what clients can take from the process. A zero field means the default named with
// it.
type Limits struct {
	// MaxConnections is Kafka's max.connections, over all listeners: further clients wait to be
	// accepted. Default: no bound.
	MaxConnections int
	// MaxConnectionsPerIP is Kafka's max.connections.per.ip: further connections of an address are
	// closed at once. Default: no bound; -1 admits only addresses that have an override.
	MaxConnectionsPerIP int
	// MaxConnectionsPerIPOverrides replaces MaxConnectionsPerIP for single addresses (IP literals).
	MaxConnectionsPerIPOverrides map[string]int
	// ConnectionRate is Kafka's max.connection.creation.rate, per second over all listeners: faster
	// clients wait to be accepted. Default: no bound.
	ConnectionRate float64
	// MaxIdle is Kafka's connections.max.idle.ms. A connection with a request outstanding, a parked
	// fetch or a throttle is never idle. Default 10 minutes; negative: never closed.
	MaxIdle time.Duration
	// MaxRequestBytes is Kafka's socket.request.max.bytes. Default 100 MiB.
	MaxRequestBytes int
	// MaxPlainBytes replaces it for requests other than Produce, which become many times larger in
	// memory when they are decoded and answered. Kafka has no such bound. Default 16 MiB, or
	// MaxRequestBytes if that is less.
	MaxPlainBytes int
	// MaxUnauthenticatedBytes replaces it until a client has logged in, as Kafka's
	// sasl.server.max.receive.size. Default 524288.
	MaxUnauthenticatedBytes int
	// InFlightRequests bounds the unanswered requests of one connection; no more are read. Default
	// 100.
	InFlightRequests int
	// InFlightBytes bounds the bytes of one connection's unanswered requests. The only request of a
	// connection always fits. Default 16 MiB: five requests of the usual largest size, three times.
	InFlightBytes int64
	// TotalInFlightBytes bounds the bytes of all unanswered Produce requests, as Kafka's
	// queued.max.request.bytes. A request counts with what has arrived of it, rounded up to at most
	// 16 times that. One request may pass the limit when nothing but requests that wait for one
	// another is left, so that MaxRequestBytes may be above it. The first 64 KiB of a connection's
	// only request fit in any case, so that no set of waiting requests can keep out the one that
	// would end their wait. Default 48 MiB: what a disk writes in some 30 ms.
	TotalInFlightBytes int64
	// TotalPlainBytes is the same for all other requests, which may wait for long. Their first 64
	// KiB wait for no room, and one of more that is neither Produce nor Fetch counts with 32 times
	// its size while it is worked on. Large answers count, too (Request.Charge). Default 576 MiB:
	// the largest of them, and 64 MiB beside it.
	TotalPlainBytes int64
	// SendBufferBytes is the size of each connection's send buffer in the kernel, as Kafka's
	// socket.send.buffer.bytes. What is sent from a file is then not far ahead of what the client
	// takes, which over loopback took half the time; over a long way it bounds the rate to this
	// much for each round trip. Default: what the system thinks best.
	SendBufferBytes int
	// SendTimeout closes a connection whose client takes no byte of a response for so long, or up
	// to twice as long when it has taken the beginning. Below 64 KiB/s it is closed as soon as
	// others wait for the room of a large response. Default 30 s.
	SendTimeout time.Duration
	// ReceiveTimeout is how long each MiB of the body of a request may take, plus one second per 64
	// KiB. While others wait for TotalInFlightBytes, a body that stops arriving for a second or two
	// is given up. Default 30 s.
	ReceiveTimeout time.Duration
	// HandshakeTimeout bounds the TLS handshake. Default 30 s.
	HandshakeTimeout time.Duration
}
