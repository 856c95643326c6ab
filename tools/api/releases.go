package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// release is the full hash of a released commit.
type release string

// String is the short hash, which names the release in messages and in the folder api.
func (r release) String() string { return string(r[:7]) }

var fullHash = regexp.MustCompile(`^[0-9a-f]{40}$`)

// readReleases reads releases.txt, and checks that the repository has each commit.
func readReleases(ctx context.Context, root string) ([]release, error) {
	lines, err := readLines(filepath.Join(root, "releases.txt"))
	if err != nil {
		return nil, err
	}
	if len(lines) == 0 {
		return nil, errors.New("releases.txt lists no commit")
	}
	var releases []release
	for _, line := range lines {
		hash := strings.Fields(line)[0]
		if !fullHash.MatchString(hash) {
			return nil, fmt.Errorf("releases.txt: %q is not a full commit hash", hash)
		}
		if _, err := inventory.Run(ctx, root, "git", "cat-file", "-e", hash+"^{commit}"); err != nil {
			if shallow, _ := inventory.Run(ctx, root, "git", "rev-parse", "--is-shallow-repository"); shallow == "true\n" {
				return nil, fmt.Errorf("this shallow clone lacks the released commit %s: run `git fetch --unshallow`, "+
					"or set fetch-depth: 0 for actions/checkout", release(hash))
			}
			return nil, fmt.Errorf("releases.txt: find commit %s: %w", hash, err)
		}
		releases = append(releases, release(hash))
	}
	return releases, nil
}

// checkout returns a folder with the files of a release.
func (g guard) checkout(ctx context.Context, r release) (string, error) {
	tree := filepath.Join(g.scratch, r.String())
	if exists(tree) {
		return tree, nil
	}
	if err := os.Mkdir(tree, 0o755); err != nil {
		return "", err
	}
	if _, err := inventory.Run(ctx, g.root, "git", "archive", "--output", tree+".tar", string(r)); err != nil {
		return "", err
	}
	_, err := inventory.Run(ctx, tree, "tar", "-xf", tree+".tar")
	return tree, err
}
