package main

import (
	"context"
	"errors"
	"strings"
)

// names is a set of lines such as "flag kaas apply --dry-run". The first word is the kind.
type names map[string]bool

func (n names) add(words ...string) { n[strings.Join(words, " ")] = true }

// offers reports whether the set has the name. "field=value" is one value of an enumeration, which
// a field that has no enumeration any more still accepts.
func (n names) offers(name string) bool {
	field, _, isValue := strings.Cut(name, "=")
	if n[name] || !isValue {
		return n[name]
	}
	for other := range n {
		if strings.HasPrefix(other, field+"=") {
			return false
		}
	}
	return n[field]
}

// collect derives all names from the files of a tree, which is the working tree or a release.
func (g guard) collect(ctx context.Context, tree string) (names, error) {
	found := names{}
	literals, err := scanSources(tree, found)
	return found, errors.Join(
		err,
		g.probeBroker(ctx, tree, literals, found),
		g.readHelp(ctx, tree, found),
		readChart(tree, found),
		readCRDs(tree, found),
	)
}
