package clientconfig

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Advice says what to change in the file of client properties, or in the broker's address, when a
// connection fails with err. It is empty when neither is the reason.
func Advice(err error) string {
	var (
		closed    *kgo.ErrFirstReadEOF
		plaintext tls.RecordHeaderError
		stranger  x509.UnknownAuthorityError
		otherHost x509.HostnameError
		alert     *net.OpError
	)
	switch {
	case errors.As(err, new(*TokenError)):
		return "the client properties name the token endpoint and its credentials"
	case errors.As(err, &closed), errors.As(err, &plaintext):
		return "--command-config names a file whose security.protocol is that of the broker's listener: SSL, SASL_SSL or SASL_PLAINTEXT"
	case errors.As(err, &stranger):
		return "in the file for --command-config, ssl.truststore.location has to name a trust store or PEM file with the CA that signed the broker's certificate"
	case HasOnlyCommonName(err):
		return "the broker's " + CommonNameAdvice
	case errors.As(err, &otherHost):
		return "name the broker in --bootstrap-server as its certificate does"
	case errors.As(err, &alert) && alert.Op == "remote error" && strings.Contains(alert.Err.Error(), "certificate"):
		return "the broker wants a client's certificate that it trusts: in the file for --command-config, ssl.keystore.location names it, with its key"
	case errors.Is(err, kerr.IllegalSaslState):
		return "this listener does not use SASL: leave out --data-dir, unset KAAS_CLIENT_USERNAME and KAAS_CLIENT_PASSWORD, " +
			"change security.protocol in the file for --command-config, or name a SASL listener in --bootstrap-server"
	default:
		return ""
	}
}

// CommonNameAdvice is for an error that HasOnlyCommonName recognizes.
const CommonNameAdvice = "certificate has only a common name, which Java accepts as a host name and kaas does not; " +
	"issue one with a subject alternative name, or set " + keyHostnameCheck + " to an empty value to verify only its CA"

// HasOnlyCommonName reports whether a server was refused because its certificate lacks the subject
// alternative names without which Java would compare the common name.
func HasOnlyCommonName(err error) bool {
	mismatch, is := errors.AsType[x509.HostnameError](err)
	if !is || mismatch.Certificate == nil || len(mismatch.Certificate.DNSNames) > 0 {
		return false
	}
	return len(mismatch.Certificate.IPAddresses) == 0 || strings.EqualFold(mismatch.Certificate.Subject.CommonName, mismatch.Host)
}
