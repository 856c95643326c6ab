package config

import (
	"net"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth/names"
)

// Protocol is a security protocol in Kafka's notation.
type Protocol string

// The protocols of Kafka.
const (
	ProtocolPlaintext     Protocol = "PLAINTEXT"
	ProtocolSSL           Protocol = "SSL"
	ProtocolSASLPlaintext Protocol = "SASL_PLAINTEXT"
	ProtocolSASLSSL       Protocol = "SASL_SSL"
)

// Listener is one address that clients connect to.
type Listener struct {
	// Name tells listeners apart, in upper case when it came in Kafka's notation.
	Name string
	// Host is the address to bind; empty binds all.
	Host string
	// Port is the port to bind; 0 takes a free one.
	Port     int
	Protocol Protocol
	// AdvertisedHost and AdvertisedPort are the address that clients connect to. Port 0 stands for
	// the bound one.
	AdvertisedHost string
	AdvertisedPort int
	// TLS is nil on plaintext listeners.
	TLS *TLS
	// Names makes principals of client certificates; nil on plaintext listeners.
	Names *names.Rules
	// SASL is nil on a listener without SASL authentication.
	SASL *SASL
	// MaxConnections and MaxConnectionCreationRate are this listener's own limits; 0 means none.
	MaxConnections            int
	MaxConnectionCreationRate int
}

// Address returns host:port to bind.
func (l Listener) Address() string { return net.JoinHostPort(l.Host, strconv.Itoa(l.Port)) }

// ClientAuth says whether TLS clients present a certificate.
type ClientAuth string

// The values of ssl.client.auth.
const (
	ClientAuthNone      ClientAuth = "none"
	ClientAuthRequested ClientAuth = "requested"
	ClientAuthRequired  ClientAuth = "required"
)

// TLS names the files of a listener. CertFile and KeyFile are the same file for a key store, and a
// name is empty where Stores has the PEM itself.
type TLS struct {
	CertFile string
	KeyFile  string
	// ClientCAFile is set when ClientAuth is not none.
	ClientCAFile string
	ClientAuth   ClientAuth
	// MinVersion and MaxVersion are 0 where all of TLS 1.2 and 1.3 is spoken, else as in crypto/tls.
	MinVersion, MaxVersion uint16
	Stores                 Stores
	// CipherSuites names the allowed suites of TLS 1.2, separated by commas. Empty means Go's defaults.
	CipherSuites string
}

// encrypted reports whether the protocol runs over TLS.
func (p Protocol) encrypted() bool { return p == ProtocolSSL || p == ProtocolSASLSSL }

// usesSASL reports whether clients have to authenticate by SASL.
func (p Protocol) usesSASL() bool { return p == ProtocolSASLPlaintext || p == ProtocolSASLSSL }

func findListener(listeners []Listener, name string) (Listener, bool) {
	for _, listener := range listeners {
		if strings.EqualFold(listener.Name, name) {
			return listener, true
		}
	}
	return Listener{}, false
}
