package statuspage

import (
	"regexp"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/problems"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/manual"
	"github.com/kaas-rs/kaas/kaas-controller/declare"
)

const (
	// maxProblems bounds the list on the page. The most severe problems come first.
	maxProblems = 50
	// problemsPerKind keeps one cause from filling that list.
	problemsPerKind = 5
)

type problemRow struct {
	Alert    string           `json:"alert"`
	Text     string           `json:"text"`
	Severity declare.Severity `json:"severity"`
	Critical bool             `json:"critical"`
	Runbook  string           `json:"runbook"`
}

// firstWord does not match the name of a setting or a file, whose case matters.
var firstWord = regexp.MustCompile(`^[a-z]+(?:[ ,:']|$)`)

func rowOf(class declare.ProblemClass, text string) problemRow {
	if firstWord.MatchString(text) && !strings.HasPrefix(text, "kaas ") {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return problemRow{class.Alert, text, class.Severity, class.Severity == declare.SeverityCritical, manual.Link(class.Runbook())}
}

// problems merges the brokers' lists.
func (c *cluster) problems() []problemRow {
	var listed []declare.Problem
	var all []problemRow
	for _, part := range c.orderedParts() {
		listed = append(listed, part.ProblemList...)
	}
	for _, p := range problems.Abridge(problems.Lines(problems.Merge(listed)), problemsPerKind) {
		all = append(all, rowOf(p.Kind.Class(), p.Message))
	}
	var rows []problemRow
	for _, severity := range []declare.Severity{declare.SeverityCritical, declare.SeverityError, declare.SeverityWarning} {
		for _, row := range all {
			if row.Severity == severity && len(rows) < maxProblems {
				rows = append(rows, row)
			}
		}
	}
	return rows
}
