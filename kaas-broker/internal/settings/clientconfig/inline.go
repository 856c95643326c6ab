package clientconfig

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/jaas"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

const (
	keyServers     = "bootstrap.servers"
	keyTrusted     = "ssl.truststore.certificates"
	keyChain       = "ssl.keystore.certificate.chain"
	keyPrivate     = "ssl.keystore.key"
	keyTLSProtocol = "ssl.protocol"
	keyTLSVersions = "ssl.enabled.protocols"

	maxInlineBytes = 512 << 10 // twice the size of the public CAs
	maxServers     = 100
	defaultPort    = "9092" // of librdkafka; Java requires a port
)

var (
	// inlineKeys are the keys about security that take effect without a file.
	inlineKeys = []string{
		keyProtocol, keyMechanism, keyJAAS, keyTrusted, keyChain, keyPrivate, keyHostnameCheck, keyTLSProtocol, keyTLSVersions,
		"ssl.key.password", "ssl.keystore.type", "ssl.truststore.type",
	}
	hostPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9._:%-]{1,255}$`) })
)

// Inline is how to reach a cluster, according to client properties that refer to nothing else.
type Inline struct {
	Servers []string       // as HOST:PORT
	TLS     *tls.Config    // nil: plaintext
	SASL    sasl.Mechanism // nil: none
}

// ParseInline reads client properties that a broker has received from a client. It refuses paths
// and config providers, which would read the broker's own files and environment, and security
// settings that would have no effect. The error wraps ErrRefused and quotes no credential.
func ParseInline(text string) (Inline, error) { return ParseInlineWith(text, nil) }

// ParseInlineWith is ParseInline for a broker, which must reach a token endpoint only with dial.
// The errors of dial are shown.
func ParseInlineWith(text string, dial Dialer) (Inline, error) {
	in, err := parseInline(text, dial)
	if err != nil {
		return Inline{}, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return in, nil
}

// Options returns the options of a client of that cluster.
func (in Inline) Options() []kgo.Opt {
	options := []kgo.Opt{kgo.SeedBrokers(in.Servers...)}
	if in.TLS != nil {
		options = append(options, kgo.DialTLSConfig(in.TLS))
	}
	if in.SASL != nil {
		options = append(options, kgo.SASL(in.SASL))
	}
	return options
}

// ValidAddress reports whether an address is HOST:PORT, and so also safe to print.
func ValidAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	return err == nil && portErr == nil && number > 0 && hostPattern().MatchString(host)
}

func parseInline(text string, dial Dialer) (in Inline, err error) {
	if len(text) > maxInlineBytes {
		return in, fmt.Errorf("larger than %d KiB; keep only the cluster's CA in the trust store", maxInlineBytes>>10)
	}
	var s settings
	if s, err = parseSettings([]byte(text)); err != nil {
		return in, err
	}
	for _, key := range []string{keyUsername, keyPassword} {
		if strings.Contains(s[key], "${") {
			return in, s.checkInline(key, s[key])
		}
	}
	if err := s.joinCredentials(); err != nil {
		return in, err
	}
	maps.DeleteFunc(s, s.isInert)
	if s[keyCipherSuites] == "" {
		s.rename(keyStoredCipherSuites, keyCipherSuites)
	}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		s[key] = strings.TrimSpace(s[key])
		if err := s.checkInline(key, s[key]); err != nil {
			return in, err
		}
	}
	if !slices.Contains([]string{"", "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, s.protocol()) {
		return in, errors.New(keyProtocol + ": want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	var errs [3]error
	in.Servers, errs[0] = s.servers()
	in.TLS, errs[1] = s.inlineTLS()
	in.SASL, errs[2] = s.inlineSASL(dial)
	return in, cmp.Or(errs[:]...)
}

func aboutConnection(key string) bool { return key == keyServers || aboutSecurity(key) }

func (s settings) checkInline(key, value string) error {
	switch {
	case properties.IsProviderKey(key), aboutConnection(key) && strings.Contains(value, "${"):
		return fmt.Errorf("%.100q: a broker does not resolve config providers for a mirror; write the values themselves", key)
	case !aboutSecurity(key), slices.Contains(inlineKeys, key), key == keyCipherSuites, s.isOAuthKey(key):
		return nil
	case strings.HasSuffix(key, ".location"):
		return fmt.Errorf("%.100q: a broker does not read files for a mirror; put PEM into %s, %s and %s", key, keyTrusted, keyChain, keyPrivate)
	case strings.HasPrefix(key, "sasl.") && strings.HasPrefix(s.protocol(), "SASL") && s.checkMechanism() != nil:
		return s.refuseMechanism()
	default:
		return fmt.Errorf("%.100q is not supported for a mirror; remove it, and authenticate with SCRAM, PLAIN, OAuth client credentials or mutual TLS", key)
	}
}

func (s settings) servers() ([]string, error) {
	servers, err := Addresses(strings.Fields(strings.ReplaceAll(s[keyServers], ",", " ")))
	for i, server := range servers {
		if !strings.Contains(server, ":") {
			servers[i] = net.JoinHostPort(server, defaultPort)
		}
	}
	if err != nil || len(servers) > maxServers || slices.ContainsFunc(servers, func(a string) bool { return !ValidAddress(a) }) {
		return nil, fmt.Errorf("%s: want 1 to %d brokers as HOST:PORT, separated by commas, without quotes or a comment", keyServers, maxServers)
	}
	return servers, nil
}

func (s settings) inlineSASL(dial Dialer) (sasl.Mechanism, error) {
	switch enabled := strings.HasPrefix(s.protocol(), "SASL"); {
	case !enabled && s.has("sasl."):
		return nil, errors.New("the sasl.* properties have no effect; set security.protocol to SASL_SSL or SASL_PLAINTEXT, or remove them")
	case !enabled:
		return nil, nil
	case s[keyMechanism] == mechanismOAuth:
		if err := s.checkInlineOAuth(); err != nil {
			return nil, err
		}
	case s.checkMechanism() != nil:
		return nil, s.refuseMechanism()
	}
	return s.mechanism(dial)
}

// refuseMechanism does not quote the value, which a broker may have read from a Secret.
func (s settings) refuseMechanism() error {
	if s[keyMechanism] == "" {
		return s.checkMechanism()
	}
	return errors.New(keyMechanism + ": want " + mechanisms + "; a mirror cannot use Kerberos or AWS IAM")
}

// checkInlineOAuth refuses the files that the URL and the JAAS options can name.
func (s settings) checkInlineOAuth() error {
	if err := s.translateStrimzi(); err != nil {
		return err
	}
	if !isTokenEndpoint(s[keyTokenURL]) {
		return errors.New(keyTokenURL + ": want https://HOST/PATH without a user; a mirror cannot use a token file or a fixed token")
	}
	options, err := jaas.ClientOptions(s[keyJAAS])
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if strings.HasPrefix(name, "ssl.") && (strings.HasSuffix(name, ".location") || !s.isInert(name, options[name])) {
			err = cmp.Or(err, s.checkInline(name, ""))
		}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", keyJAAS, err)
	}
	return nil
}

func (s settings) inlineTLS() (*tls.Config, error) {
	switch enabled := strings.HasSuffix(s.protocol(), "SSL"); {
	case !enabled && s.has("ssl."):
		return nil, errors.New("the ssl.* properties have no effect; set security.protocol to SSL or SASL_SSL, or remove them")
	case !enabled:
		return nil, nil
	}
	return s.encryption()
}
