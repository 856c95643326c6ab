package main

import (
	"context"
	"errors"
	"strings"
)

// names is a set of lines such as "flag kaas apply --dry-run". The first word is the kind.
type names map[string]bool

func (n names) add(words ...string) { n[strings.Join(words, " ")] = true }

// offers reports whether the set has the name, or something that serves the same users.
func (n names) offers(name string) bool {
	field, _, isValue := strings.Cut(name, "=")
	switch {
	case n[name]:
		return true
	case strings.HasPrefix(name, "table "): // columns may be appended
		return n.hasPrefix(name + " ")
	case strings.HasPrefix(name, "json "):
		return n[strings.TrimSuffix(name, optional)]
	default: // a field that has no enumeration any more still accepts each value
		return isValue && n[field] && !n.hasPrefix(field+"=")
	}
}

func (n names) hasPrefix(prefix string) bool {
	for name := range n {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// collect derives all names from the files of a tree, which is the working tree or a release.
func (g guard) collect(ctx context.Context, tree string) (names, error) {
	found := names{}
	literals, err := scanSources(tree, found)
	return found, errors.Join(
		err,
		g.probeBroker(ctx, tree, literals, found),
		g.readHelp(ctx, tree, found),
		readOutputs(ctx, tree, found),
		readChart(tree, found),
		readCRDs(tree, found),
	)
}
