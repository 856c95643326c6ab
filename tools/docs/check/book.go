package main

import (
	"regexp"
	"strings"
)

const (
	summary = "docs/SUMMARY.md"
	// generatedMark begins each page that `make reference` writes.
	generatedMark = "<!-- Generated"
	// movedMark is in a page that only forwards readers, because a release links to it.
	movedMark = "<!-- moved -->"
	// introductions become part of generated pages, and are checked there.
	introductions = "tools/docs/reference/pages/"
)

// checkSummary requires every page of the book in the table of contents, unless it has moved.
func (c *checker) checkSummary() {
	contents := c.pages[summary]
	if contents == nil {
		c.reportf(place{summary, 1}, "the table of contents is missing")
		return
	}
	listed := map[string]bool{summary: true}
	for _, link := range contents.links {
		file, _, _ := c.resolve(link)
		listed[file] = true
	}
	for name := range c.pages {
		if strings.HasPrefix(name, "docs/") && !listed[name] && !strings.Contains(c.files[name], movedMark) {
			c.reportf(place{name, 1}, "the page is not in %s", summary)
		}
	}
}

// maxTaskWords keeps a task readable in one sitting. Pages for look-up have no limit.
const maxTaskWords = 1200

var taskPage = regexp.MustCompile(`^docs/(start|operate|security|kubernetes|migrate)/`)

func (c *checker) checkLength(p *page) {
	if taskPage.MatchString(p.name) && p.words > maxTaskWords {
		c.reportf(place{p.name, 1}, "the page has %d words, and the limit is %d: split it by task, "+
			"or move rules that need no action to docs/reference", p.words, maxTaskWords)
	}
}

// nested matches the indentation of a list item or a code fence.
var nested = regexp.MustCompile("^( *)(```|[-*] |\\d+\\. )")

// checkIndentation finds nesting that GitHub renders and MkDocs does not.
func (c *checker) checkIndentation(p *page) {
	inFence := false
	for i, line := range strings.Split(c.files[p.name], "\n") {
		match := nested.FindStringSubmatch(line)
		if match == nil {
			continue
		}
		if !inFence && len(match[1])%4 != 0 {
			c.reportf(place{p.name, i + 1}, "indent nested lists and code by four spaces, or they break in the site")
		}
		if match[2] == "```" {
			inFence = !inFence
		}
	}
}
