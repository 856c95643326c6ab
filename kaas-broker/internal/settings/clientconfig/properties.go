package clientconfig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/properties"
)

// aboutServers matches other spellings of bootstrap.servers, such as those of Spring and of variables.
var aboutServers = regexp.MustCompile(`(?i)^[\w."'-]*(bootstrap.?(server|controller)s?|broker.?list|brokers)["']?$`)

// Servers returns the file's bootstrap servers as HOST:PORT, or nil if it names none. A file that
// tries to name some and fails is an error, because the command would go to another cluster.
func (f *File) Servers(ctx context.Context) ([]string, error) {
	c, err := f.load(ctx)
	if err != nil {
		return nil, err
	}
	if _, named := c.written[keyServers]; !named {
		for _, key := range slices.Sorted(maps.Keys(c.written)) {
			if aboutServers.MatchString(key) {
				return nil, f.refused(fmt.Errorf("%s is not read: write %s, or name a broker with --bootstrap-server", key, keyServers))
			}
		}
		return nil, nil
	}
	resolved, err := c.written.resolve(f.Environ, func(key string) bool { return key == keyServers })
	if err != nil {
		return nil, f.refused(err)
	}
	servers, err := resolved.servers()
	if err != nil {
		return nil, f.refused(err)
	}
	return servers, nil
}

// IsEmpty reports whether the file has been read, and has no entry.
func (f *File) IsEmpty() bool { return f.Path != "" && f.content != nil && f.content.empty }

// Choice returns a property that must have one of the given values. The first is its default.
func (f *File) Choice(ctx context.Context, key string, values ...string) (string, error) {
	c, err := f.load(ctx)
	if err != nil {
		return "", err
	}
	resolved, err := c.written.resolve(f.Environ, func(other string) bool { return other == key })
	value := cmp.Or(strings.ToLower(resolved[key]), values[0])
	if err == nil && !slices.Contains(values, value) {
		err = fmt.Errorf("%s: want %s", shown(key, c.written[key]), strings.Join(values, " or "))
	}
	if err != nil {
		return "", f.refused(err)
	}
	return value, nil
}

// Ignored lists the keys of the file that have no effect on the connection, in order.
func (f *File) Ignored(ctx context.Context) ([]string, error) {
	c, err := f.load(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.written)), func(key string) bool {
		quotable := key == "acks" || key == "retries" || properties.IsProperty(key, c.written[key])
		return aboutConnection(key) || properties.IsProviderKey(key) || !quotable
	}), nil
}
