package main

import (
	"context"
	"errors"
	"fmt"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// printAdditions lists the names that the last release lacks, so that each one is a decision: it
// can never be removed once it is released.
func (g guard) printAdditions(ctx context.Context, last release) error {
	added, err := g.newGoNames(ctx, last)
	if err != nil {
		return err
	}
	others, err := readLines(filepath.Join(g.root, nextList))
	if err != nil {
		return err
	}
	added = append(added, others...)
	fmt.Fprintf(g.out, "names that are new since the last release, and permanent after the next: %d\n", len(added))
	for _, name := range added {
		fmt.Fprintln(g.out, "  "+name)
	}
	return nil
}

func (g guard) newGoNames(ctx context.Context, last release) ([]string, error) {
	tree, err := g.checkout(ctx, last)
	if err != nil {
		return nil, err
	}
	before, errBefore := exportedNames(tree)
	after, errAfter := exportedNames(g.root)
	maps.DeleteFunc(after, func(name string, _ bool) bool { return before[name] })
	return slices.Sorted(maps.Keys(after)), errors.Join(errBefore, errAfter)
}

// exportedNames returns what other modules can use of the libraries in a tree, on any platform.
func exportedNames(tree string) (names, error) {
	found, files := names{}, os.DirFS(tree)
	return found, fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || file == "." {
			return err
		}
		if entry.IsDir() && (entry.Name() == "internal" || entry.Name()[0] == '.' || notLibrary.MatchString(file+"/")) {
			return fs.SkipDir
		}
		if entry.IsDir() || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return nil
		}
		source, err := fs.ReadFile(files, file)
		if err != nil {
			return err
		}
		_, declared, err := inventory.Declarations(file, source)
		for _, name := range declared {
			if owner, member, isMember := strings.Cut(name, "."); token.IsExported(owner) && (!isMember || token.IsExported(member)) {
				found.add("go", path.Dir(file), name)
			}
		}
		return err
	})
}
