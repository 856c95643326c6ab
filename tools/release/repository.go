package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

const (
	// pathPrefix and the folder of a module make its module path.
	pathPrefix = "github.com/kaas-rs/kaas/"
	// product is the module whose version the archives, the image and the chart have.
	product = "kaas-broker/cmd/kaas"
)

// repository is a clone without uncommitted changes.
type repository struct {
	root     string
	commit   string    // of HEAD
	time     time.Time // of that commit; every file of a release has it
	versions map[string]string
}

func openRepository(ctx context.Context, dir string) (*repository, error) {
	root, err := execute(ctx, dir, nil, "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return nil, err
	}
	r := &repository{root: root}
	changes, err := r.git(ctx, "status", "--porcelain")
	if err != nil {
		return nil, err
	}
	if changes != "" {
		return nil, fmt.Errorf("commit or remove these changes first:\n%s", changes)
	}
	head, err := r.git(ctx, "log", "-1", "--format=%H %ct")
	if err != nil {
		return nil, err
	}
	commit, stamp, _ := strings.Cut(head, " ")
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("read the time of HEAD: %w", err)
	}
	r.commit, r.time = commit, time.Unix(seconds, 0).UTC()
	return r, r.readVersions()
}

func (r *repository) readVersions() error {
	var file struct {
		Modules map[string]string `yaml:"modules"`
	}
	if err := r.readYAML("versions.yaml", &file); err != nil {
		return err
	}
	for dir, version := range file.Modules {
		if !semver.IsValid(version) || semver.Canonical(version) != version {
			return fmt.Errorf("versions.yaml: %s has the version %q; write one such as v1.2.3", dir, version)
		}
	}
	r.versions = file.Modules
	return nil
}

func (r *repository) readYAML(name string, into any) error {
	text, err := os.ReadFile(r.path(name))
	if err != nil {
		return err
	}
	if err := yaml.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

func (r *repository) path(parts ...string) string {
	return filepath.Join(r.root, filepath.Join(parts...))
}

func (r *repository) git(ctx context.Context, args ...string) (string, error) {
	return execute(ctx, r.root, nil, "git", args...)
}

// modules returns the folders of the versioned modules, sorted.
func (r *repository) modules() []string { return slices.Sorted(maps.Keys(r.versions)) }

func (r *repository) tag(dir string) string { return dir + "/" + r.versions[dir] }

func (r *repository) goMod(dir string) (*modfile.File, error) {
	name := r.path(dir, "go.mod")
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return modfile.Parse(name, text, nil)
}

// changedSince reports whether the code that users of a module compile differs between a revision
// and HEAD. go.mod and go.sum do not count, because each pin changes them.
func (r *repository) changedSince(ctx context.Context, dir, revision string) (bool, error) {
	args := []string{"diff", "--name-only", revision, "HEAD", "--", dir}
	for _, pattern := range []string{"go.mod", "go.sum", "*.md", "*_test.go", "testdata/**"} {
		args = append(args, ":(exclude,glob)"+dir+"/**/"+pattern)
	}
	for _, other := range r.modules() {
		if strings.HasPrefix(other, dir+"/") {
			args = append(args, ":(exclude)"+other)
		}
	}
	files, err := r.git(ctx, args...)
	return files != "", err
}

// isAncestor reports whether a revision exists, and is HEAD or comes before it.
func (r *repository) isAncestor(ctx context.Context, revision string) bool {
	_, err := r.git(ctx, "merge-base", "--is-ancestor", revision, "HEAD")
	return err == nil
}
