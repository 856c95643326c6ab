package clientconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// ErrRefused means that a file of client properties cannot be followed.
var ErrRefused = errors.New("client properties")

// File is a file of client properties. It is read once, because it may be a pipe. KAAS_CLIENT_ variables
// fill in what it leaves out. Without either, and with a nil File, connections are plaintext.
// Only the properties about security affect Options.
type File struct {
	Path string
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
	return fmt.Errorf("%w: %s: %w", ErrRefused, cmp.Or(f.Path, variablePrefix+"*"), err)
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
	data, err := properties.ReadFile(f.Path)
	if err != nil {
		return nil, err
	}
	return properties.Map(data)
}

func (f *File) read() (*content, error) {
	written, err := f.parse()
	if err != nil {
		return nil, err
	}
	c := &content{written: written}
	if c.resolved, err = c.written.resolve(f.Environ, aboutSecurity); err != nil {
		return nil, err
	}
	if err := c.complete(f.Environ); err != nil {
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
		return nil, fmt.Errorf("security.protocol=%.100s: want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", c.written["security.protocol"])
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
