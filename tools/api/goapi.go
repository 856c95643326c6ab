package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// notLibrary matches the folders whose modules hold only programs, examples or tests.
var notLibrary = regexp.MustCompile(`(^|/)(cmd|examples|tests|testdata|tools|rigs)/`)

// programRemoved matches apidiff's report of a main package that has left the module. No program can
// import one, and readHelp checks that it still builds.
var programRemoved = regexp.MustCompile(`^package \S+/cmd/[^/]+: removed$`)

// checkGo compares each library of each release with the working tree.
func (g guard) checkGo(ctx context.Context, releases []release) ([]string, error) {
	exceptions, err := readExceptions(filepath.Join(g.root, exceptionsFile))
	if err != nil {
		return nil, err
	}
	if g.cache, err = g.cacheOfTools(); err != nil {
		return nil, err
	}
	var changes []string
	for _, r := range releases {
		found, err := g.compareRelease(ctx, r)
		if err != nil {
			return nil, err
		}
		changes = append(changes, found...)
	}
	return judgeChanges(changes, exceptions), nil
}

// compareRelease returns the incompatible changes of all libraries since a release.
func (g guard) compareRelease(ctx context.Context, r release) ([]string, error) {
	files, err := inventory.Run(ctx, g.root, "git", "ls-tree", "-r", "--name-only", string(r))
	if err != nil {
		return nil, err
	}
	var changes []string
	var moved []movedType // of all modules, because one module names the types of another
	for _, file := range strings.Split(files, "\n") {
		if path.Base(file) != "go.mod" || notLibrary.MatchString(file) {
			continue
		}
		found, movedHere, err := g.compareModule(ctx, r, path.Dir(file))
		if err != nil {
			return nil, err
		}
		moved = append(moved, movedHere...)
		for _, change := range found {
			changes = append(changes, fmt.Sprintf("%s %s: %s", r, path.Dir(file), change))
		}
	}
	return slices.DeleteFunc(changes, func(change string) bool { return isOnlyMoved(change, moved) }), nil
}

// cacheOfTools is the part of the cache for this apidiff, because the format of export data depends
// on its version and on the Go that built it.
func (g guard) cacheOfTools() (string, error) {
	program, err := os.ReadFile(g.apidiff)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(program)
	return filepath.Join(g.cache, hex.EncodeToString(sum[:6])), nil
}

// compareModule returns apidiff's incompatible changes of one module since a release, and the
// types that have moved out of their packages.
func (g guard) compareModule(ctx context.Context, r release, module string) ([]string, []movedType, error) {
	if !exists(filepath.Join(g.root, module, "go.mod")) {
		return []string{"module removed"}, nil, nil
	}
	released := filepath.Join(g.cache, string(r), module+".export")
	if !exists(released) {
		tree, err := g.checkout(ctx, r)
		if err != nil {
			return nil, nil, err
		}
		if err := g.export(ctx, filepath.Join(tree, module), released); err != nil {
			return nil, nil, err
		}
	}
	current := filepath.Join(g.scratch, "current", module+".export")
	if !exists(current) {
		if err := g.export(ctx, filepath.Join(g.root, module), current); err != nil {
			return nil, nil, err
		}
	}
	report, err := inventory.Run(ctx, g.scratch, g.apidiff, "-m", "-incompatible", released, current)
	if err != nil {
		return nil, nil, err
	}
	var changes []string
	for line := range strings.Lines(report) {
		if change := strings.TrimSpace(strings.TrimPrefix(line, "- ")); !programRemoved.MatchString(change) {
			changes = append(changes, change)
		}
	}
	before, err := readExport(released)
	if err != nil {
		return nil, nil, err
	}
	after, err := readExport(current)
	if err != nil {
		return nil, nil, err
	}
	changes = append(changes, changedConstants(before, after)...)
	slices.Sort(changes)
	return slices.Compact(changes), findMovedTypes(before, after), nil
}

// export writes the export data of the module in dir. An interrupted run leaves no file at to.
func (g guard) export(ctx context.Context, dir, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	// apidiff would report a failed download only as hundreds of type errors.
	if _, err := inventory.Run(ctx, dir, "go", "list", "-deps", "./..."); err != nil {
		return err
	}
	partial := fmt.Sprintf("%s.%d", to, os.Getpid())
	// The module's path instead of "." would include the modules nested in it.
	if _, err := inventory.Run(ctx, dir, g.apidiff, "-m", "-w", partial, "."); err != nil {
		return err
	}
	return os.Rename(partial, to)
}
