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

// propertyName does not match the stray lines of a password or a PEM key, which must not be printed.
var propertyName = regexp.MustCompile(`^([a-z]+(\.[a-z0-9]+)+|acks|retries)$`)

// Choice returns a property that must have one of the given values. The first is its default.
func (f *File) Choice(ctx context.Context, key string, values ...string) (string, error) {
	c, err := f.load(ctx)
	if err != nil {
		return "", err
	}
	resolved, err := c.written.resolve(f.Environ, func(other string) bool { return other == key })
	value := cmp.Or(strings.ToLower(resolved[key]), values[0])
	if err == nil && !slices.Contains(values, value) {
		err = fmt.Errorf("%s=%.100s: want %s", key, c.written[key], strings.Join(values, " or "))
	}
	if err != nil {
		return "", f.refused(err)
	}
	return value, nil
}

// Ignored lists the keys of the file that have no effect on Options, in order.
func (f *File) Ignored(ctx context.Context) ([]string, error) {
	c, err := f.load(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.written)), func(key string) bool {
		return aboutSecurity(key) || properties.IsProviderKey(key) || !propertyName.MatchString(key)
	}), nil
}
