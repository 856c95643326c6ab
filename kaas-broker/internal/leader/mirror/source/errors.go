package source

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/clientconfig"
)

var (
	// ErrNotAllowed means that a host has no address in the allowed networks.
	ErrNotAllowed error = &explainedError{text: "the address is not in kaas.mirror.allowed.networks; " +
		"add its network to that setting on each broker, and restart them"}
	// ErrMalformed means that a reply does not follow the Kafka protocol.
	ErrMalformed error = &explainedError{text: "the source sent no valid reply; " +
		"check that bootstrap.servers and security.protocol match a listener of Kafka 2.8 or later"}

	errTooLarge error = &explainedError{text: "the source's reply is too large or is not the Kafka protocol; " +
		"check bootstrap.servers and security.protocol"}
)

// explainedError has a text that is safe to show, and keeps the cause for errors.Is.
type explainedError struct {
	text  string
	cause error
}

func (e *explainedError) Error() string { return e.text }

func (e *explainedError) Unwrap() error { return e.cause }

// Explain replaces the text of a client's error with one that says what to do. The libraries quote
// bytes of replies, which would let a mirror's owner read from services that are not Kafka.
func Explain(err error) error {
	if err == nil {
		return nil
	}
	return &explainedError{explain(err), err}
}

func explain(err error) string {
	var (
		explained *explainedError
		token     *clientconfig.TokenError
		code      *kerr.Error
		errno     syscall.Errno
		network   *net.OpError
	)
	switch {
	case errors.As(err, &explained):
		return explained.text
	case errors.As(err, &token):
		return token.Error()
	case errors.As(err, &code):
		return "the source answered " + code.Message + adviceFor(code)
	case is[*net.DNSError](err):
		return "the host name cannot be resolved"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "the source did not answer in time"
	case errors.Is(err, context.Canceled), errors.Is(err, kgo.ErrClientClosed):
		return "the request to the source was canceled"
	case errors.Is(err, clientconfig.ErrCipherSuite):
		return clientconfig.ErrCipherSuite.Error()
	case clientconfig.HasOnlyCommonName(err):
		return "the source's " + clientconfig.CommonNameAdvice
	case is[x509.HostnameError](err):
		return "the source's certificate is for another host name; use a name that it has"
	case is[*tls.CertificateVerificationError](err), is[x509.UnknownAuthorityError](err), is[x509.CertificateInvalidError](err):
		return "the source's certificate has expired or is not trusted; check that ssl.truststore.* has its CA"
	case errors.As(err, &errno):
		return errno.Error()
	case errors.As(err, &network) && network.Op == "remote error":
		return "the source refused the TLS handshake; check the client certificate in ssl.keystore.*, the TLS versions and ssl.cipher.suites"
	case is[*kgo.ErrFirstReadEOF](err), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), network != nil:
		return "the connection to the source was closed; if this persists, check security.protocol"
	default:
		return ErrMalformed.Error()
	}
}

func adviceFor(code *kerr.Error) string {
	switch code.Code {
	case kerr.SaslAuthenticationFailed.Code:
		return "; check the user name and password in sasl.jaas.config, or with OAuth the token's issuer and audience"
	case kerr.UnsupportedSaslMechanism.Code, kerr.IllegalSaslState.Code:
		return "; check sasl.mechanism and security.protocol"
	case kerr.TopicAuthorizationFailed.Code, kerr.GroupAuthorizationFailed.Code, kerr.ClusterAuthorizationFailed.Code:
		return "; the mirror's user needs ACLs for Read, Describe and DescribeConfigs there"
	default:
		return ""
	}
}

func is[E error](err error) bool {
	_, found := errors.AsType[E](err)
	return found
}
