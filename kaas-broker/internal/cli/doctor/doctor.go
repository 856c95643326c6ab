// Package doctor judges a survey of the brokers by the production checklist, and writes it into an
// archive for a bug report. It makes no requests.
package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/manual"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
)

// Checklist is the page with the rows that brokers cannot see.
const Checklist = "docs/operate/production.md#what-you-check"

// maxDetails bounds the lines of one finding.
const maxDetails = 20

// State is the result of a check.
type State string

// The states. A check with a finding is Failed even if a part of it could not be checked.
const (
	Passed    State = "passed"
	Failed    State = "failed"
	Unchecked State = "unchecked"
	Accepted  State = "accepted" // it would be Failed or Unchecked
)

// Result is the outcome of all checks.
type Result struct {
	// OK means that each check has passed, is accepted, or is only pending.
	OK     bool          `json:"ok"`
	Checks []CheckResult `json:"checks"`
}

// CheckResult is the outcome of one check. Only one with Details has a Risk and a Remedy.
type CheckResult struct {
	Name    string   `json:"name"`
	State   State    `json:"state"`
	Details []string `json:"details,omitempty"`
	// Unknown says what could not be checked, and why.
	Unknown []string `json:"unknown,omitempty"`
	Risk    string   `json:"risk,omitempty"`
	Remedy  string   `json:"remedy,omitempty"`
	Page    string   `json:"page"`
	// Notes are advice that does not affect State.
	Notes []string `json:"notes,omitempty"`
}

// Names lists the checks.
func Names() (names []string) {
	for _, c := range checks() {
		names = append(names, c.name)
	}
	return names
}

// Examine runs all checks.
func Examine(s *admin.Survey, accepted []string) Result {
	result := Result{OK: true}
	for _, c := range checks() {
		var f findings
		c.run(s, &f)
		r := CheckResult{Name: c.name, State: Passed, Details: f.found.lines(), Unknown: append(f.unknown.lines(), f.pending.lines()...), Page: manual.Link("docs/" + c.page)}
		r.Notes = f.advice.lines()
		if len(r.Details) > 0 {
			r.State, r.Risk, r.Remedy = Failed, c.risk, cmp.Or(f.remedy, c.remedy)
		} else if len(r.Unknown) > 0 {
			r.State = Unchecked
		}
		if r.State != Passed && slices.Contains(accepted, c.name) {
			r.State = Accepted
		}
		result.OK = result.OK && (len(f.found)+len(f.unknown) == 0 || r.State == Accepted)
		result.Checks = append(result.Checks, r)
	}
	return result
}

// findings are what one check has found, and what it could not see.
type findings struct {
	found, unknown notes
	pending        notes  // evidence that a healthy cluster can lack, such as right after its start
	advice         notes  // fails nothing
	remedy         string // replaces that of the check
}

// notes are texts, each with the brokers that it applies to.
type notes []note

type note struct {
	text    string
	brokers []string
}

// wholeCluster stands in place of a node id.
const wholeCluster = -1

func (n *notes) addf(broker int32, format string, arguments ...any) {
	text := fmt.Sprintf(format, arguments...)
	i := slices.IndexFunc(*n, func(other note) bool { return other.text == text })
	if i < 0 {
		i, *n = len(*n), append(*n, note{text: text})
	}
	if id := strconv.Itoa(int(broker)); broker != wholeCluster && !slices.Contains((*n)[i].brokers, id) {
		(*n)[i].brokers = append((*n)[i].brokers, id)
	}
}

func (n *notes) lines() (lines []string) {
	for _, entry := range *n {
		switch len(entry.brokers) {
		case 0:
			lines = append(lines, entry.text)
		case 1:
			lines = append(lines, "broker "+entry.brokers[0]+": "+entry.text)
		default:
			lines = append(lines, "brokers "+strings.Join(entry.brokers, ", ")+": "+entry.text)
		}
	}
	if len(lines) > maxDetails {
		lines = append(lines[:maxDetails], fmt.Sprintf("and %d more", len(*n)-maxDetails))
	}
	return lines
}
