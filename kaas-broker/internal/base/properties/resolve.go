package properties

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/kaas-auth/userfile"
)

// The limits of one configuration. The bytes count both the files read and the values inserted.
const (
	maxProviders     = 32
	maxReferences    = 1000
	maxResolvedBytes = 8 << 20
)

// ErrUnresolved means that a reference has no value. Kafka would use the reference itself as the
// value, and so keep data in a directory named ${env:DATA}.
var ErrUnresolved = errors.New("cannot resolve")

var (
	// reference matches ${ALIAS:[PATH:]KEY}, and ${NAME}, which only a shell resolves.
	reference = regexp.MustCompile(`\$\{[^}]*\}`)
	plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)
)

// Resolver replaces references in the values of one configuration. It is not safe for concurrent use.
type Resolver struct {
	providers map[string]*provider
	environ   []string
	read      func(path string) ([]byte, error)

	files             map[string]map[string]string // of the file provider, by path
	references, bytes int
}

// NewResolver returns a resolver with the providers that settings declare. environ has the form of
// os.Environ, and read is usually ReadFile. The error is a *ProviderError.
func NewResolver(settings map[string]string, environ []string, read func(path string) ([]byte, error)) (*Resolver, error) {
	r := &Resolver{providers: map[string]*provider{}, environ: environ, read: read, files: map[string]map[string]string{}}
	if strings.Count(settings[ProvidersKey], ",") >= maxProviders {
		return nil, &ProviderError{ProvidersKey, fmt.Errorf("%w of %d providers", userfile.ErrTooLarge, maxProviders)}
	}
	for alias := range strings.SplitSeq(settings[ProvidersKey], ",") {
		if alias = strings.TrimSpace(alias); alias == "" {
			continue
		}
		p, err := newProvider(alias, settings)
		if err != nil {
			return nil, err
		}
		r.providers[alias] = p
	}
	return r, nil
}

// Resolve returns the value of a key with its references replaced. What a provider returns is not
// searched for references. The error wraps ErrUnresolved and quotes no value.
func (r *Resolver) Resolve(key, value string) (string, error) {
	var resolved strings.Builder
	for {
		at := reference.FindStringIndex(value)
		if at == nil {
			return resolved.String() + value, nil
		}
		text, err := r.replace(key, value[at[0]:at[1]])
		if err != nil {
			return "", err
		}
		resolved.WriteString(value[:at[0]] + text)
		value = value[at[1]:]
	}
}

func (r *Resolver) replace(key, text string) (string, error) {
	alias, rest, hasAlias := strings.Cut(text[2:len(text)-1], ":")
	p := r.providers[alias]
	switch {
	case p != nil && hasAlias:
		value, err := r.lookup(p, rest)
		if err != nil {
			if name, _, hasDefault := strings.Cut(rest, ":"); hasDefault && p.class == classEnv { // which may be a password
				text = "${" + alias + ":" + name + ":...}"
			}
			return "", fmt.Errorf("%s: %w %.300s: %w", key, ErrUnresolved, text, err)
		}
		return value, nil
	case !plainName.MatchString(alias), strings.HasSuffix(key, ".rules"): // ${name} is a group of a mapping rule
		return text, nil
	case hasAlias && usualClasses[alias] != "":
		return "", fmt.Errorf("%s: %w ${%s:...}: add %s to %s", key, ErrUnresolved, alias, alias, ProvidersKey)
	default: // not quoted: it may be part of a password
		return "", fmt.Errorf("%s: %w ${...}: it names no provider of %s; for an environment variable set %s=env and write ${env:NAME}",
			key, ErrUnresolved, ProvidersKey, ProvidersKey)
	}
}

func (r *Resolver) lookup(p *provider, text string) (value string, err error) {
	if r.references++; r.references > maxReferences {
		return "", fmt.Errorf("%w of %d references", userfile.ErrTooLarge, maxReferences)
	}
	path, key, hasPath := strings.Cut(text, ":")
	if !hasPath {
		path, key = "", text
	}
	switch {
	case p.class == classEnv:
		value, err = p.variable(r.environ, path, key)
	case path == "":
		err = errors.New("want ${PROVIDER:PATH:KEY}")
	case p.class == classFile:
		value, err = r.fromFile(p, path, key)
	default:
		value, err = r.fromDirectory(p, path, key)
	}
	if err != nil {
		return "", err
	}
	return value, r.spend(len(value))
}

func (r *Resolver) fromFile(p *provider, path, key string) (string, error) {
	if err := p.checkPath(path); err != nil {
		return "", err
	}
	if r.files[path] == nil {
		data, err := r.readFile(path)
		if err != nil {
			return "", err
		}
		if r.files[path], err = Map(data); err != nil {
			return "", err
		}
	}
	value, found := r.files[path][key]
	if !found {
		return "", errors.New("the file has no such key")
	}
	return value, nil
}

func (r *Resolver) fromDirectory(p *provider, directory, name string) (string, error) {
	if name != filepath.Base(name) {
		return "", errors.New("the key must be the name of a file in the directory")
	}
	path := filepath.Join(directory, name)
	if err := p.checkPath(path); err != nil {
		return "", err
	}
	data, err := r.readFile(path)
	if err != nil {
		return "", err
	}
	return wholeFile(data)
}

func (r *Resolver) readFile(path string) ([]byte, error) {
	if err := r.spend(0); err != nil {
		return nil, err
	}
	data, err := r.read(path)
	if errors.Is(err, userfile.ErrTooLarge) {
		r.bytes += MaxBytes
	}
	if err != nil {
		return nil, err
	}
	return data, r.spend(len(data))
}

func (r *Resolver) spend(bytes int) error {
	if r.bytes += bytes; r.bytes > maxResolvedBytes {
		return fmt.Errorf("%w of %d MiB for all references", userfile.ErrTooLarge, maxResolvedBytes>>20)
	}
	return nil
}
