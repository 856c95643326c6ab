package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
)

// requireTags makes every go.mod require its siblings at their versions in versions.yaml, and commits
// that. With a pin, the upgrade of one module would raise the others to untagged commits.
//
// A program's go.sum needs the checksums of the new tags, so a temporary commit stands in for them.
// The checksums stay the same, because a module's archive omits the modules below it.
func (r *repository) requireTags(ctx context.Context, due []string) error {
	for _, dir := range r.modules() {
		if err := r.require(dir, func(sibling string) (string, error) { return r.versions[sibling], nil }); err != nil {
			return err
		}
	}
	if err := r.forgetSiblingSums(); err != nil {
		return err
	}
	commit := []string{"commit", "--all", "--allow-empty", "-m", "build: require sibling modules at their tags"}
	// The release workflow has no git user. It only confirms that nothing changes.
	if _, err := r.git(ctx, append([]string{"-c", "user.name=release", "-c", "user.email=release@invalid"}, commit...)...); err != nil {
		return err
	}
	if err := r.tidyPrograms(ctx, due...); err != nil {
		return err
	}
	if _, err := r.git(ctx, "reset", r.commit); err != nil {
		return err
	}
	if changes, err := r.git(ctx, "status", "--porcelain"); changes == "" {
		return err
	}
	for _, dir := range due {
		if r.isTagged(ctx, dir) {
			return fmt.Errorf("the tag %s is at a commit that does not require the modules' tags: delete it, and run make release again", r.tag(dir))
		}
	}
	_, err := r.git(ctx, commit...)
	return err
}

func (r *repository) isTagged(ctx context.Context, dir string) bool {
	return r.isAncestor(ctx, "refs/tags/"+r.tag(dir))
}

var siblingSum = regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(pathPrefix) + `.*\n`)

// forgetSiblingSums allows for a release that was not published, and is repeated with other code.
func (r *repository) forgetSiblingSums() error {
	for _, dir := range r.programs() {
		sums, err := os.ReadFile(r.path(dir, "go.sum"))
		if err != nil {
			return err
		}
		if err := os.WriteFile(r.path(dir, "go.sum"), siblingSum.ReplaceAll(sums, nil), 0o666); err != nil {
			return err
		}
	}
	return nil
}
