package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// releasesFile has a line for each released commit, with its hash and its version.
const releasesFile = "releases.txt"

// shipped selects the sources of the programs, the chart, the CRDs, the alerts and the dashboards.
var shipped = []string{"kaas-*", "deploy", ":!*.md", ":!*_test.go", ":!*/tests/*", ":!*/testdata/*"}

var (
	releaseLine = regexp.MustCompile(`(?m)^([0-9a-f]{40}) (\S+)`)
	comment     = regexp.MustCompile(`^\s*(//|#)`)
	// printedPage matches a page by its path or web address, or a string that is a path below docs,
	// as in the checks of kaas doctor.
	printedPage = regexp.MustCompile(`(?:\bdocs/|"(?:docs/)?)([a-z][\w/-]*\.md(?:#[\w-]+)?)`)
)

// releasedLink is a page, with an optional anchor, to which a release sends its users. An installed
// release cannot be corrected, so the manual has to keep the page.
type releasedLink struct {
	target  string
	version string
	source  string // the file that prints it
}

// releasedLinks searches the last released commit of the repository in the current directory.
func releasedLinks(ctx context.Context) ([]releasedLink, error) {
	releases, err := os.ReadFile(releasesFile)
	if err != nil {
		return nil, err
	}
	listed := releaseLine.FindAllStringSubmatch(string(releases), -1)
	if len(listed) == 0 {
		return nil, fmt.Errorf("%s lists no commit", releasesFile)
	}
	last := listed[len(listed)-1]
	commit, version := last[1], last[2]
	arguments := append([]string{"grep", "-I", "-F", ".md", commit, "--"}, shipped...)
	lines, err := exec.CommandContext(ctx, "git", arguments...).Output()
	if err != nil {
		return nil, fmt.Errorf("search %s, which needs a clone with its history: %w", version, err)
	}
	return linksIn(version, string(lines)), nil
}

// linksIn reads the lines of git grep, which have the form COMMIT:FILE:TEXT. It skips comments,
// because they are read beside the manual of their own commit.
func linksIn(version, lines string) []releasedLink {
	var links []releasedLink
	for line := range strings.Lines(lines) {
		_, rest, _ := strings.Cut(line, ":")
		source, text, _ := strings.Cut(rest, ":")
		if comment.MatchString(text) {
			continue
		}
		for _, match := range printedPage.FindAllStringSubmatch(text, -1) {
			links = append(links, releasedLink{"docs/" + match[1], version, source})
		}
	}
	return links
}

func (c *checker) checkReleased(links []releasedLink) {
	for _, link := range links {
		file, anchor, _ := strings.Cut(link.target, "#")
		target := c.pages[file]
		if target == nil || anchor != "" && !target.anchors[anchor] {
			c.reportf(place{file, 1}, "%s must stay, because %s of %s prints it", link.target, link.source, link.version)
		}
	}
}
