package main

import (
	"strings"
	"testing"
)

func TestLinksOfReleasesMustKeepWorking(t *testing.T) {
	for name, test := range map[string]struct{ line, lost string }{
		"page":            {`fail("see docs/page.md.")`, ""},
		"whole string":    {`const page = "docs/page.md"`, ""},
		"heading":         {`runbook_url: docs/page.md#page`, ""},
		"forwarding page": {`docs/moved.md tells how`, ""},
		"comment in Go":   {`	// See docs/gone.md.`, ""},
		"comment in YAML": {`  # See docs/gone.md.`, ""},
		"another site":    {`More info: https://git.k8s.io/community/api-conventions.md#resources`, ""},
		"lost page":       {`fail("see docs/page.md, or docs/operate/gone.md")`, "docs/operate/gone.md"},
		"lost heading":    {`runbook_url: docs/page.md#gone`, "docs/page.md#gone"},
		"web address":     {`"url": "https://example.com/kaas/blob/main/docs/gone.md",`, "docs/gone.md"},
		"path below docs": {`page: "operate/gone.md#space",`, "docs/operate/gone.md#space"},
	} {
		links := linksIn("v0.0.2", "d57227ad:deploy/a.txt:"+test.line+"\n")
		got := strings.Join(problemsWith(t, "docs/page.md", "# Page\n", links...), "\n")
		want := ""
		if test.lost != "" {
			file, _, _ := strings.Cut(test.lost, "#")
			want = file + ":1: " + test.lost + " must stay, because deploy/a.txt of v0.0.2 prints it"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
