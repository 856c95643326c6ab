package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// pin makes every go.mod require its siblings at HEAD, and commits that. It does nothing if the
// pinned commits have the current code already.
func pin(ctx context.Context, r *repository, out io.Writer) error {
	stale, err := r.stalePins(ctx)
	if err != nil {
		return err
	}
	if len(stale) > 0 {
		for _, dir := range r.modules() {
			if err := r.require(dir, func(sibling string) (string, error) { return r.versionAtHead(ctx, sibling) }); err != nil {
				return err
			}
		}
	}
	if err := r.tidyPrograms(ctx); err != nil {
		return err
	}
	changes, err := r.git(ctx, "status", "--porcelain")
	if err != nil {
		return err
	}
	if changes == "" {
		fmt.Fprintln(out, "the pinned commits have the current code")
		return nil
	}
	subject := "build: pin sibling modules at " + r.commit[:12]
	if _, err := r.git(ctx, "commit", "--all", "-m", subject, "-m", "go get and go install then use the current code of each module."); err != nil {
		return err
	}
	fmt.Fprintf(out, "committed %q; do not rebase or squash the commits before it\n", subject)
	return nil
}

// checkPins fails if `go install ...@main` would build other code than HEAD's.
func checkPins(ctx context.Context, r *repository, out io.Writer) error {
	stale, err := r.stalePins(ctx)
	if err != nil {
		return err
	}
	if len(stale) > 0 {
		return fmt.Errorf("the pinned commits lack the current code of %s: run make pin", strings.Join(stale, ", "))
	}
	fmt.Fprintln(out, "the pinned commits have the current code")
	return nil
}

// stalePins returns the modules that a sibling requires at a commit with other code than HEAD's,
// or at one that is not in the history of HEAD.
func (r *repository) stalePins(ctx context.Context) ([]string, error) {
	var stale []string
	seen := map[module.Version]bool{}
	for _, dir := range r.modules() {
		file, err := r.goMod(dir)
		if err != nil {
			return nil, err
		}
		for _, required := range file.Require {
			sibling, ok := strings.CutPrefix(required.Mod.Path, pathPrefix)
			if !ok || seen[required.Mod] {
				continue
			}
			seen[required.Mod] = true
			current, err := r.isCurrent(ctx, sibling, required.Mod.Version)
			if err != nil {
				return nil, err
			}
			if !current {
				stale = append(stale, sibling)
			}
		}
	}
	slices.Sort(stale)
	return slices.Compact(stale), nil
}

func (r *repository) isCurrent(ctx context.Context, dir, version string) (bool, error) {
	revision := "refs/tags/" + dir + "/" + version
	if commit, err := module.PseudoVersionRev(version); err == nil {
		revision = commit
	}
	if !r.isAncestor(ctx, revision) {
		return false, nil
	}
	changed, err := r.changedSince(ctx, dir, revision)
	return !changed, err
}

// require sets the versions at which a module requires its siblings.
func (r *repository) require(dir string, versionOf func(sibling string) (string, error)) error {
	file, err := r.goMod(dir)
	if err != nil {
		return err
	}
	for _, required := range file.Require {
		sibling, ok := strings.CutPrefix(required.Mod.Path, pathPrefix)
		if !ok {
			continue
		}
		version, err := versionOf(sibling)
		if err != nil {
			return err
		}
		if err := file.AddRequire(required.Mod.Path, version); err != nil {
			return err
		}
	}
	text, err := file.Format()
	if err != nil {
		return err
	}
	return os.WriteFile(r.path(dir, "go.mod"), text, 0o666)
}

// versionAtHead is the version that the go command gives to a module at HEAD: its tag there, or a
// pseudo-version that sorts above its earlier tags.
func (r *repository) versionAtHead(ctx context.Context, dir string) (string, error) {
	tagged, err := r.highestTag(ctx, dir, "--points-at")
	if err != nil || tagged != "" {
		return tagged, err
	}
	earlier, err := r.highestTag(ctx, dir, "--merged")
	return module.PseudoVersion("", earlier, r.time, r.commit[:12]), err
}

// highestTag returns the highest version among a module's tags that have a relation to HEAD, such
// as --merged, or "" if there is none.
func (r *repository) highestTag(ctx context.Context, dir, relation string) (string, error) {
	tags, err := r.git(ctx, "tag", relation, "HEAD", "--list", dir+"/v*")
	highest := ""
	for tag := range strings.FieldsSeq(tags) {
		if version := strings.TrimPrefix(tag, dir+"/"); semver.Compare(version, highest) > 0 {
			highest = version
		}
	}
	return highest, err
}

// programs returns the modules that have no replace directives, but a go.work of their own.
func (r *repository) programs() []string {
	return slices.DeleteFunc(r.modules(), func(dir string) bool {
		_, err := os.Stat(r.path(dir, "go.work"))
		return err != nil
	})
}

// tidyPrograms gives their go.sum the checksums of commits that may not be pushed yet. The modules
// in due count as tagged at HEAD.
func (r *repository) tidyPrograms(ctx context.Context, due ...string) error {
	if len(r.programs()) == 0 {
		return nil
	}
	scratch, err := os.MkdirTemp("", "kaas-pin-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	env, err := localOrigin(ctx, r.root, scratch)
	if err != nil {
		return err
	}
	for _, dir := range due {
		if _, err := r.git(ctx, "--git-dir", filepath.Join(scratch, "origin.git"), "update-ref", "refs/tags/"+r.tag(dir), "main"); err != nil {
			return err
		}
	}
	for _, dir := range r.programs() {
		if _, err := execute(ctx, r.path(dir), append(env, "GOWORK=off"), "go", "mod", "tidy"); err != nil {
			return err
		}
	}
	return nil
}

// localOrigin returns the environment in which the go command takes kaas from the clone at root.
// scratch is an empty directory.
func localOrigin(ctx context.Context, root, scratch string) ([]string, error) {
	lines, err := execute(ctx, root, nil, "scripts/local-origin.sh", scratch)
	return strings.Split(lines, "\n"), err
}
