package main

import (
	"net/url"
	"path"
	"regexp"
	"strings"
)

var (
	// mention matches a page that code, a chart or an alert names.
	mention = regexp.MustCompile(`(?:^|[^\w/.-]|\.\./)(docs/[\w/-]+(?:\.[\w-]+)*\.md(?:#[\w-]+)?)`)
	// citedPath matches inline code that may be a path, with an optional line number.
	citedPath = regexp.MustCompile(`^([\w.*-]+(?:/[\w.*-]+)*)/?(?::\d+(?:-\d+)?)?$`)
	// notAFile matches the end of a tag (kaas-storage/v0.1.0) or of a Go name (kaas-storage/vfs.FS).
	notAFile = regexp.MustCompile(`/v[\dX*][^/]*$|/\.\.\.$|\.[A-Z][\w.]*$`)
	// userPage matches the pages that must be complete without the notes for contributors.
	userPage = regexp.MustCompile(`^(docs/|README\.md$|deploy/)`)
	// forContributors matches those notes, and the code that no user can import.
	forContributors = regexp.MustCompile(`(^|/)(internal(/|$)|DESIGN\.md$)`)
)

func (c *checker) checkLinks(p *page) {
	for _, link := range p.links {
		file, anchor, local := c.resolve(link)
		if !local {
			continue
		}
		c.checkTarget(link.place, file, anchor)
		if userPage.MatchString(p.name) && forContributors.MatchString(file) {
			c.reportf(link.place, "a user's page links to %s, which is for contributors: give the fact in the manual", file)
		}
	}
}

// resolve returns the file and anchor of a link, and whether it leads into this repository.
func (c *checker) resolve(link snippet) (file, anchor string, local bool) {
	u, err := url.Parse(link.text)
	switch {
	case err != nil:
		c.reportf(link.place, "invalid link %s", link.text)
		return "", "", false
	case u.Scheme != "" || u.Host != "":
		return "", "", false
	case strings.HasPrefix(u.Path, "/"):
		c.reportf(link.place, "link %s must be relative, or it breaks in the site", link.text)
		return "", "", false
	case u.Path == "":
		return link.file, u.Fragment, true
	}
	return path.Join(path.Dir(link.file), u.Path), u.Fragment, true
}

func (c *checker) checkTarget(at place, file, anchor string) {
	if !c.paths[file] {
		c.reportf(at, "%s does not exist", file)
		return
	}
	target := c.pages[file]
	if target == nil {
		target = c.pages[path.Join(file, "README.md")] // GitHub shows it for the directory
	}
	if target != nil && anchor != "" && !target.anchors[anchor] {
		c.reportf(at, "%s has no heading #%s", file, anchor)
	}
}

// checkMentions checks the pages that a file other than Markdown names.
func (c *checker) checkMentions(name, text string) {
	madeUp := strings.HasPrefix(name, "tools/docs/") && strings.HasSuffix(name, "_test.go")
	if madeUp || !strings.Contains(text, "docs/") {
		return
	}
	for i, line := range strings.Split(text, "\n") {
		for _, match := range mention.FindAllStringSubmatch(line, -1) {
			file, anchor, _ := strings.Cut(match[1], "#")
			c.checkTarget(place{name, i + 1}, file, anchor)
		}
	}
}

// checkCitedPaths checks inline code that names a Go file, or begins with a top-level directory.
func (c *checker) checkCitedPaths(p *page) {
	for _, span := range p.spans {
		match := citedPath.FindStringSubmatch(span.text)
		if match == nil || notAFile.MatchString(match[1]) {
			continue
		}
		cited := match[1]
		top, _, nested := strings.Cut(cited, "/")
		isSource := path.Ext(cited) == ".go" && !strings.ContainsAny(cited[:1], "._")
		if (isSource || nested && top != "." && c.paths[top]) && !c.hasPathEnding(cited) {
			c.reportf(span.place, "cited path %s does not exist", cited)
		}
	}
}

// hasPathEnding reports whether a path ends in the pattern. Pages cite files relative to the
// repository, to their module or to a package.
func (c *checker) hasPathEnding(pattern string) bool {
	if c.paths[pattern] {
		return true
	}
	ending := regexp.MustCompile(`^(.*/)?` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, `[^/]*`) + `$`)
	literal := pattern[strings.LastIndex(pattern, "*")+1:]
	for name := range c.paths {
		if strings.HasSuffix(name, literal) && ending.MatchString(name) {
			return true
		}
	}
	return false
}
