package brokertest

import (
	"github.com/rs/zerolog"

	"github.com/kaas-rs/kaas/kaas-storage/remote"
)

// DefaultMemory is the size in bytes of the file system in memory that a broker keeps its records
// in.
const DefaultMemory = 64 << 20

// Option configures Start and StartCluster.
type Option func(*settings)

type settings struct {
	memory    int64
	level     zerolog.Level
	verbose   bool
	overrides []string
	remote    remote.Store

	authentication, authorization bool

	tls              bool
	certificate, key []byte // in PEM format
}

func newSettings(t reporter, options []Option) settings {
	t.Helper()
	s := settings{memory: DefaultMemory, level: zerolog.InfoLevel}
	for _, option := range options {
		option(&s)
	}
	if s.tls {
		var err error
		if s.certificate, s.key, err = selfSigned(); err != nil {
			t.Fatalf("create a certificate: %v", err)
		}
	}
	return s
}

// protocol is the security protocol of the clients' listener.
func (s *settings) protocol() string {
	protocol := "PLAINTEXT"
	if s.tls {
		protocol = "SSL"
	}
	if s.authentication {
		return "SASL_" + protocol
	}
	return protocol
}

// secured reports whether this package's own requests need a listener of their own.
func (s *settings) secured() bool { return s.tls || s.authentication }

// Authentication makes clients authenticate as users that [Broker.CreateUser] has created. The
// protocol is SASL_PLAINTEXT, or SASL_SSL with [TLS], and the mechanisms are SCRAM-SHA-512,
// SCRAM-SHA-256 and PLAIN. Every user may do everything. The broker also opens a port on 127.0.0.1
// without authentication, for this package's own requests.
func Authentication() Option {
	return func(s *settings) { s.authentication = true }
}

// Authorization is Authentication with ACLs: a user may only do what [Broker.Allow] has allowed.
// Config("super.users", "User:admin") exempts a user.
func Authorization() Option {
	return func(s *settings) { s.authentication, s.authorization = true, true }
}

// Config sets a broker property under Kafka's name, for example Config("auto.create.topics.enable",
// "false"). Start fails the test for a name or a value that Kafka would refuse.
func Config(key, value string) Option {
	return func(s *settings) { s.overrides = append(s.overrides, key+"="+value) }
}

// Memory sets how many bytes the broker's files may take, instead of DefaultMemory. When they are
// used up the broker behaves as with a full disk. The brokers of a cluster share them.
func Memory(bytes int64) Option {
	return func(s *settings) { s.memory = bytes }
}

// Verbose prints the broker's log as it is written, even in tests that pass.
func Verbose() Option {
	return func(s *settings) { s.verbose, s.level = true, zerolog.DebugLevel }
}
