package damage

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
	"github.com/kaas-rs/kaas/kaas-broker/tests/internal/must"
)

// loss is a row of the table of undetectable losses in guarantees.md.
type loss struct {
	name string
	// explains reports whether the loss accounts for the facts that a cell has wrong. nil: the matrix
	// has no such cell.
	explains func(c cell, wrong []string) bool
}

var losses = []loss{
	{name: "last second"},
	{name: "older cluster directory"}, // the matrix's copies are from before a change of the ACLs
	{"offset in a compacted segment", func(c cell, _ []string) bool {
		return c.is(compactedSegment) && c.damage == wrongBit && inBaseOffset(c.before[c.path], c.position)
	}},
	{name: "leader epoch in a mirror"},
}

// undetectable returns the name of the loss that explains a cell, or "".
func undetectable(c cell, wrong []string) string {
	for _, l := range losses {
		if l.explains != nil && l.explains(c, wrong) {
			return l.name
		}
	}
	return ""
}

// is reports whether the cell has one of the kinds, in a topic or in the coordinator.
func (c cell) is(kinds ...string) bool {
	return slices.Contains(kinds, strings.TrimPrefix(c.kind.name, coordinator))
}

// inBaseOffset reports whether a position in a segment is in the base offset of a batch.
func inBaseOffset(segment []byte, position int) bool {
	const lengthAt, epochAt = 8, 12
	for {
		size := epochAt + int(binary.BigEndian.Uint32(segment[lengthAt:]))
		if position < size {
			return position < lengthAt
		}
		segment, position = segment[size:], position-size
	}
}

func TestThePageListsTheSameLosses(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(harness.Root(t), "docs", "concepts", "guarantees.md"))
	must.Succeed(t, err)
	_, section, _ := strings.Cut(string(page), "## Undetectable losses\n")
	section, _, _ = strings.Cut(section, "\n## ")
	_, table, _ := strings.Cut(section, "---|\n")
	var listed, want []string
	for row := range strings.Lines(table) {
		if columns := strings.Split(row, "|"); len(columns) > 2 {
			listed = append(listed, strings.TrimSpace(columns[1]))
		}
	}
	for _, l := range losses {
		want = append(want, l.name)
	}
	if !slices.Equal(listed, want) {
		t.Errorf("guarantees.md lists %q, and the matrix accepts %q", listed, want)
	}
}
