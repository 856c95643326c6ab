package clientconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

// ErrRefused means that a file of client properties cannot be followed.
var ErrRefused = errors.New("client properties")

// File is a file of client properties. It is read once, because it may be a pipe. KAAS_CLIENT_ variables
// fill in what it leaves out. Without either, and with a nil File, connections are plaintext.
// It may have Java's names or librdkafka's. Only the properties about security affect Options.
type File struct {
	// Path is "-" for Stdin.
	Path  string
	Stdin io.Reader
	// Environ is for those variables and the env config provider, in the form of os.Environ.
	Environ []string
	// DataDir is the data directory of a kaas, to authenticate as the owner of the data instead of
	// as the file says; empty for other clusters.
	DataDir string
	// Dial is optional.
	Dial Dialer

	content *content
}

// Dialer replaces TCP, for a network in memory. A client refuses it together with TLS.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

// AddTo returns a copy of a client's options, with this dialer unless it is nil.
func (d Dialer) AddTo(options []kgo.Opt) []kgo.Opt {
	if d == nil {
		return slices.Clone(options)
	}
	return append(slices.Clone(options), kgo.Dialer(d))
}

// settings are a client's properties, under Kafka's names.
type settings map[string]string

type content struct {
	written  settings // with the references of config providers
	empty    bool     // the file has no entry, whatever variables add
	resolved settings // the keys about security
	// transport has the options for TLS, if the file asks for it, and for File.Dial.
	transport []kgo.Opt
	// mechanism is the same for all clients, so that they share a token.
	mechanism func() (sasl.Mechanism, error)
}

// Options returns the options of a client that connects as the file says.
func (f *File) Options(ctx context.Context) ([]kgo.Opt, error) {
	c, err := f.load(ctx)
	if err != nil {
		return nil, err
	}
	if f.isOwner() {
		credentials, err := f.ownerCredentials(ctx)
		if err != nil {
			return nil, err
		}
		return append(slices.Clone(c.transport), kgo.SASL(credentials...)), nil
	}
	if !strings.HasPrefix(c.resolved.protocol(), "SASL") {
		return slices.Clone(c.transport), nil
	}
	mechanism, err := c.mechanism()
	if err != nil {
		return nil, f.refused(err)
	}
	return append(slices.Clone(c.transport), kgo.SASL(mechanism)), nil
}

func (f *File) refused(err error) error {
	return fmt.Errorf("%w: %s: %w", ErrRefused, cmp.Or(secrets.Hide(f.Path), variablePrefix+"*"), err)
}

func (f *File) load(ctx context.Context) (*content, error) {
	if f == nil {
		return &content{}, nil
	}
	if f.content == nil {
		c, err := userfile.Await(ctx, f.read)
		if err != nil {
			return nil, f.refused(err)
		}
		c.transport = f.Dial.AddTo(c.transport)
		c.mechanism = sync.OnceValues(func() (sasl.Mechanism, error) { return c.resolved.mechanism(f.Dial) })
		f.content = c
	}
	return f.content, nil
}

func (f *File) parse() (settings, error) {
	if f.Path == "" {
		return settings{}, nil
	}
	data, err := f.bytes()
	if err != nil {
		return nil, err
	}
	return parseSettings(data)
}

func (f *File) bytes() ([]byte, error) {
	if f.Path != "-" {
		return properties.ReadFile(f.Path)
	}
	return userfile.ReadAll(f.Stdin, properties.MaxBytes)
}

func (f *File) read() (*content, error) {
	written, err := f.parse()
	if err != nil {
		return nil, err
	}
	c := &content{written: written, empty: len(written) == 0}
	if c.resolved, err = c.written.resolve(f.Environ, aboutSecurity); err != nil {
		return nil, err
	}
	if err := c.complete(f.Environ); err != nil {
		return nil, err
	}
	if err := cmp.Or(c.resolved.joinCredentials(), c.resolved.readKeyFiles()); err != nil {
		return nil, err
	}
	switch protocol := c.resolved.protocol(); protocol {
	case "", "PLAINTEXT", "SASL_PLAINTEXT":
		return c, nil
	case "SSL", "SASL_SSL":
		encryption, err := c.resolved.encryption()
		c.transport = []kgo.Opt{kgo.DialTLSConfig(encryption)}
		return c, err
	default:
		return nil, fmt.Errorf("%s: want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", shown(keyProtocol, c.written[keyProtocol]))
	}
}

// resolve returns the wanted keys as Kafka's ConfigDef sees them: references replaced, and
// without blanks around the values.
func (s settings) resolve(environ []string, wanted func(key string) bool) (settings, error) {
	resolver, err := properties.NewResolver(s, environ, properties.ReadFile)
	if err != nil {
		return nil, err
	}
	resolved := settings{}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if !wanted(key) {
			continue
		}
		value, err := resolver.Resolve(key, s[key])
		if err != nil {
			return nil, err
		}
		resolved[key] = strings.TrimSpace(value)
	}
	return resolved, nil
}

func (s settings) protocol() string { return strings.ToUpper(s["security.protocol"]) }

// constant matches names such as TLS and GSSAPI.
var constant = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Z][A-Z_-]{1,19}[0-9]{0,3}$`) })

// shown names a property whose value is wrong. A value that is no constant may hold the next line or
// a misplaced secret, and is left out.
func shown(key, value string) string {
	switch value = strings.TrimSpace(value); {
	case constant().MatchString(value):
		return key + "=" + value
	case strings.ContainsAny(value, `"'#`):
		return key + " (quotes and comments are part of a value)"
	default:
		return key
	}
}
