package main

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

// page is what the checks need of a Markdown file.
type page struct {
	name    string
	anchors map[string]bool
	links   []snippet
	spans   []snippet // inline code
	blocks  []snippet // fenced code
	words   int       // outside of code blocks
}

// snippet is a piece of a page.
type snippet struct {
	place
	text     string
	language string
}

var htmlAnchor = regexp.MustCompile(`<a (?:id|name)="([^"]+)"`)

func parsePage(name, content string) *page {
	source := []byte(content)
	p := &page{name: name, anchors: map[string]bool{}}
	for _, match := range htmlAnchor.FindAllStringSubmatch(content, -1) {
		p.anchors[match[1]] = true
	}
	document := goldmark.New(goldmark.WithExtensions(extension.GFM)).Parser().Parse(text.NewReader(source))
	_ = ast.Walk(document, func(node ast.Node, entering bool) (ast.WalkStatus, error) { // never fails
		if entering {
			p.add(node, source)
		}
		return ast.WalkContinue, nil
	})
	return p
}

func (p *page) add(node ast.Node, source []byte) {
	here := func(text string) snippet {
		return snippet{place: place{p.name, 1 + bytes.Count(source[:offset(node)], []byte("\n"))}, text: text}
	}
	if first := node.FirstChild(); node.Type() == ast.TypeBlock && first != nil && first.Type() == ast.TypeInline {
		p.words += len(strings.Fields(plainText(node, source)))
	}
	switch n := node.(type) {
	case *ast.Heading:
		base := slug(plainText(n, source))
		anchor := base
		for i := 1; p.anchors[anchor]; i++ {
			anchor = base + "-" + strconv.Itoa(i)
		}
		p.anchors[anchor] = true
	case *ast.Link:
		p.links = append(p.links, here(string(n.Destination)))
	case *ast.Image:
		p.links = append(p.links, here(string(n.Destination)))
	case *ast.AutoLink:
		if n.AutoLinkType == ast.AutoLinkURL {
			p.links = append(p.links, here(string(n.URL(source))))
		}
	case *ast.CodeSpan:
		p.spans = append(p.spans, here(strings.ReplaceAll(plainText(n, source), "\n", " ")))
	case *ast.FencedCodeBlock:
		block := here(string(n.Lines().Value(source)))
		block.language = string(n.Language(source))
		p.blocks = append(p.blocks, block)
	}
}

// offset returns where a node begins in the source, or else where its block begins.
func offset(node ast.Node) int {
	if t, is := node.FirstChild().(*ast.Text); is {
		return t.Segment.Start
	}
	for ; node != nil; node = node.Parent() {
		if node.Type() == ast.TypeBlock && node.Lines().Len() > 0 {
			return node.Lines().At(0).Start
		}
	}
	return 0
}

func plainText(node ast.Node, source []byte) string {
	if t, is := node.(*ast.Text); is {
		if t.SoftLineBreak() || t.HardLineBreak() {
			return string(t.Value(source)) + " "
		}
		return string(t.Value(source))
	}
	var all strings.Builder
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		all.WriteString(plainText(child, source))
	}
	return all.String()
}

// slug returns the anchor that GitHub gives a heading. The site is configured to use the same.
func slug(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		default:
			return -1
		}
	}, heading)
}
