package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// requestsPage describes each API in full. It is beside the list of APIs, which links to it.
const requestsPage = "requests.md"

// api is a Kafka API, with the versions that a running broker advertises.
type api struct {
	Key, Min, Max int
	Name          string
	Served        bool
}

// head is the comment that opens the file of a handler.
type head struct {
	file, name, versions, kips string
	behavior, deviations       string
}

var headLine = regexp.MustCompile(`^(\w+), key (\d+), (v\d+(?:-v\d+)?)(?:\s\(([^)]*)\))?\.\n`)

func readHeads(p *page) map[int]head {
	heads := map[int]head{}
	for _, file := range p.parse("kaas-broker/internal/kafka/api/*.go", "kaas-protocol/*.go") {
		for _, comment := range file.Comments {
			match := headLine.FindStringSubmatch(comment.Text())
			if match == nil {
				continue
			}
			key, _ := strconv.Atoi(match[2]) // digits
			behavior, deviations, _ := strings.Cut(comment.Text()[len(match[0]):], "Deviations:")
			heads[key] = head{file.name, match[1], match[3], match[4], behavior, strings.TrimSpace(deviations)}
		}
	}
	return heads
}

func (a api) versions() string {
	if a.Min == a.Max {
		return fmt.Sprintf("v%d", a.Min)
	}
	return fmt.Sprintf("v%d-v%d", a.Min, a.Max)
}

func writeAPIs(p *page, apis []api) {
	heads := readHeads(p)
	var served [][]string
	var others []string
	for _, a := range apis {
		h, described := heads[a.Key]
		switch {
		case !a.Served:
			others = append(others, fmt.Sprintf("%s (%d)", a.Name, a.Key))
			continue
		case !described:
			p.failf(`API %s has no description: its handler needs a comment "%s, key %d, %s."`, a.Name, a.Name, a.Key, a.versions())
		case h.versions != a.versions():
			p.failf("%s says %s, but the broker serves %s", h.file, h.versions, a.versions())
		case h.deviations == "":
			p.failf(`%s lacks "Deviations:" with a list or "none."`, h.file)
		}
		link := "[" + h.name + "](" + requestsPage + "#" + strings.ToLower(h.name) + ")"
		served = append(served, []string{strconv.Itoa(a.Key), link, a.versions()})
	}
	p.paragraph("## Supported APIs")
	p.table(served, "Key", "API", "Versions")
	p.paragraph("## Unsupported APIs")
	p.paragraph(p.read("tools/docs/reference/pages/apis-unsupported.md"))
	p.paragraph("With their keys, they are " + strings.Join(others, ", ") + ".")
}

// writeRequests describes each served API. writeAPIs reports the comments that are missing or wrong.
func writeRequests(p *page, apis []api) {
	heads := readHeads(p)
	for _, a := range apis {
		if a.Served {
			writeHead(p, heads[a.Key])
		}
	}
}

func writeHead(p *page, h head) {
	p.paragraph("## " + h.name)
	versions := h.versions
	if h.kips != "" {
		versions += " (" + prose(h.kips) + ")"
	}
	p.paragraph("Versions: " + versions + ".")
	p.paragraphs(h.behavior)
	if h.deviations == "none." {
		return
	}
	p.paragraph("**Deviations**")
	p.paragraphs(h.deviations)
}
