package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// nextList has the names that no release has yet. The list of a release has the names that it added.
const nextList = "api/next.txt"

func listOf(r release) string { return "api/" + r.String() + ".txt" }

// lists maps each recorded name to its file.
type lists map[string]string

func (l lists) read(root, file string) error {
	lines, err := readLines(filepath.Join(root, file))
	if err != nil {
		return fmt.Errorf("%w; `scripts/check-api.sh update` writes it", err)
	}
	for _, name := range lines {
		if l[name] == "" {
			l[name] = file
		}
	}
	return nil
}

// missing returns the names that are in no list, sorted.
func (l lists) missing(found names) (missing []string) {
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if l[name] == "" {
			missing = append(missing, name)
		}
	}
	return missing
}

// compare reports each recorded name that is gone, and each name that is not recorded.
func (l lists) compare(found names) (problems []string) {
	for _, name := range slices.Sorted(maps.Keys(l)) {
		if !found.offers(name) {
			problems = append(problems, fmt.Sprintf("removed: %s (listed in %s)", name, l[name]))
		}
	}
	for _, name := range l.missing(found) {
		problems = append(problems, "not recorded, run `scripts/check-api.sh update`: "+name)
	}
	return problems
}

func writeList(root, file, heading string, lines []string) error {
	text := strings.Join(append([]string{"# " + heading}, lines...), "\n") + "\n"
	return os.WriteFile(filepath.Join(root, file), []byte(text), 0o644)
}

// checkNames compares the names of the working tree with the lists.
func (g guard) checkNames(ctx context.Context, releases []release) ([]string, error) {
	recorded := lists{}
	for _, r := range releases {
		if err := recorded.read(g.root, listOf(r)); err != nil {
			return nil, err
		}
	}
	if err := recorded.read(g.root, nextList); err != nil {
		return nil, err
	}
	found, err := g.collect(ctx, g.root)
	if err != nil {
		return nil, err
	}
	return recorded.compare(found), nil
}

// updateNames derives the list of each release that has none, and adds new names to nextList. It
// drops no name, so it reports removals as checkNames does.
func (g guard) updateNames(ctx context.Context, releases []release) ([]string, error) {
	recorded := lists{}
	for _, r := range releases {
		if !exists(filepath.Join(g.root, listOf(r))) {
			if err := g.recordRelease(ctx, r, recorded); err != nil {
				return nil, err
			}
		}
		if err := recorded.read(g.root, listOf(r)); err != nil {
			return nil, err
		}
	}
	found, err := g.collect(ctx, g.root)
	if err != nil {
		return nil, err
	}
	unreleased := maps.Clone(found)
	if next := filepath.Join(g.root, nextList); exists(next) {
		lines, err := readLines(next)
		if err != nil {
			return nil, err
		}
		for _, name := range lines {
			unreleased.add(name)
		}
	}
	if err := writeList(g.root, nextList, "Names that no release has yet. See README.md.", recorded.missing(unreleased)); err != nil {
		return nil, err
	}
	if err := recorded.read(g.root, nextList); err != nil {
		return nil, err
	}
	return recorded.compare(found), nil
}

func (g guard) recordRelease(ctx context.Context, r release, earlier lists) error {
	tree, err := g.checkout(ctx, r)
	if err != nil {
		return err
	}
	found, err := g.collect(ctx, tree)
	if err != nil {
		return err
	}
	return writeList(g.root, listOf(r), "Names that the release "+r.String()+" added. Do not edit.", earlier.missing(found))
}
