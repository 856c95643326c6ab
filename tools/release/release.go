package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

// release checks the repository, makes the modules require each other's tags, fills dist/ and creates
// the missing tags. A failed build leaves neither a commit nor a tag. It pushes nothing, and can be
// repeated at the released commit.
func release(ctx context.Context, r *repository, out io.Writer) error {
	return releaseWith(ctx, r, buildDist, out)
}

type step func(context.Context, *repository, io.Writer) error

func releaseWith(ctx context.Context, r *repository, build step, out io.Writer) error {
	due, err := r.check(ctx)
	if err != nil {
		return err
	}
	if err := r.prepare(ctx, due, build, out); err != nil {
		return errors.Join(err, r.undo(context.WithoutCancel(ctx)))
	}
	for _, dir := range due {
		if !r.isTagged(ctx, dir) {
			if _, err := r.git(ctx, "tag", r.tag(dir)); err != nil {
				return err
			}
		}
		fmt.Fprintln(out, "tag", r.tag(dir))
	}
	fmt.Fprintln(out, "nothing is published until the tags are pushed: see tools/release/README.md")
	return nil
}

func (r *repository) prepare(ctx context.Context, due []string, build step, out io.Writer) error {
	if err := r.requireTags(ctx, due); err != nil {
		return err
	}
	if !slices.Contains(due, product) {
		fmt.Fprintf(out, "dist/ is not built: %s is at an earlier commit\n", r.tag(product))
		return nil
	}
	released, err := openRepository(ctx, r.root)
	if err != nil {
		return err
	}
	return build(ctx, released, out)
}

// undo takes back requireTags, and keeps any other file that was edited during the build.
func (r *repository) undo(ctx context.Context) error {
	if _, err := r.git(ctx, "reset", r.commit); err != nil {
		return err
	}
	files := []string{"checkout", "--", "*/go.mod"}
	for _, dir := range r.programs() {
		files = append(files, dir+"/go.sum")
	}
	_, err := r.git(ctx, files...)
	return err
}

// check returns the modules that HEAD releases, or all reasons why HEAD cannot be released.
func (r *repository) check(ctx context.Context) (due []string, err error) {
	problems := []error{r.checkWorkspace(), r.checkChart()}
	for _, dir := range r.modules() {
		isDue, err := r.checkTag(ctx, dir)
		problems = append(problems, err, r.checkChangelog(dir, isDue))
		if isDue {
			due = append(due, dir)
		}
	}
	if err := errors.Join(problems...); err != nil {
		return nil, err
	}
	if len(due) == 0 {
		return nil, errors.New("every version in versions.yaml has its tag already: raise one")
	}
	return due, nil
}

func (r *repository) checkWorkspace() error {
	text, err := os.ReadFile(r.path("go.work"))
	if err != nil {
		return err
	}
	work, err := modfile.ParseWork("go.work", text, nil)
	if err != nil {
		return err
	}
	var problems []error
	for _, use := range work.Use {
		if dir := path.Clean(use.Path); r.versions[dir] == "" {
			problems = append(problems, fmt.Errorf("versions.yaml: %s of go.work has no version", dir))
		}
	}
	return errors.Join(problems...)
}

func (r *repository) checkChart() error {
	var chart struct {
		Version    string `yaml:"version"`
		AppVersion string `yaml:"appVersion"`
	}
	if err := r.readYAML(chartDir+"/Chart.yaml", &chart); err != nil {
		return err
	}
	if want := r.productVersion(); chart.Version != want || chart.AppVersion != want {
		return fmt.Errorf("%s/Chart.yaml: set version and appVersion to %s, the version of %s", chartDir, want, product)
	}
	return nil
}

// checkTag reports whether HEAD releases a module. One that was released earlier must be
// unchanged, because its dependents would ship the change without a version.
func (r *repository) checkTag(ctx context.Context, dir string) (due bool, err error) {
	tag := r.tag(dir)
	commit, err := r.git(ctx, "tag", "--list", "--format=%(if)%(*objectname)%(then)%(*objectname)%(else)%(objectname)%(end)", tag)
	if err != nil {
		return false, err
	}
	if commit == "" || commit == r.commit {
		return true, nil
	}
	if !r.isAncestor(ctx, commit) {
		return false, fmt.Errorf("the tag %s is not in the history of HEAD", tag)
	}
	changed, err := r.changedSince(ctx, dir, commit)
	if changed {
		return false, fmt.Errorf("%s has changed since %s: raise its version in versions.yaml", dir, tag)
	}
	return false, err
}

var changelogHeading = regexp.MustCompile(`(?m)^## (\S+).*\n`)

// checkChangelog wants entries under the module's version. For a new release they must be the first.
func (r *repository) checkChangelog(dir string, due bool) error {
	name, version := dir+"/CHANGELOG.md", r.versions[dir]
	data, err := os.ReadFile(r.path(name))
	if err != nil {
		return err
	}
	headings := changelogHeading.FindAllStringSubmatch(string(data), -1)
	sections := changelogHeading.Split(string(data), -1)[1:]
	for i, heading := range headings {
		hasEntries := strings.TrimSpace(sections[i]) != ""
		switch {
		case heading[1] == version && hasEntries:
			return nil
		case due && hasEntries:
			return fmt.Errorf("%s: the first entries are under %q, and versions.yaml says %s", name, heading[1], version)
		}
	}
	return fmt.Errorf("%s: there are no entries under a heading \"## %s\"", name, version)
}

// productVersion has no leading v, as is usual for charts, images and archives.
func (r *repository) productVersion() string { return strings.TrimPrefix(r.versions[product], "v") }
