package apply

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/admin"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/manifest"
)

// Print tells people what is, or would be, changed in each object. What is wrong goes
// to problems.
func (r *Result) Print(out, problems io.Writer) error {
	if err := r.printChanges(out); err != nil {
		return err
	}
	problems = printable.Lines(problems)
	for _, p := range r.Problems {
		fmt.Fprintln(problems, p)
	}
	if r.Error != "" {
		fmt.Fprintln(problems, r.Error)
	}
	if r.OK() {
		problems = out
	}
	if end := r.end(); end != "" {
		fmt.Fprintln(problems, end)
	}
	return nil
}

// end is what to know when not all is done.
func (r *Result) end() string {
	switch {
	case r.OK() && r.DryRun:
		return "dry run: nothing was changed"
	case r.OK(), r.begun && !r.refused(): // all is stored, though a broker may not have confirmed it
		return ""
	case r.begun:
		return "not everything was changed: mend what is wrong, and the same command does the rest"
	default:
		return "nothing was changed"
	}
}

func (r *Result) printChanges(out io.Writer) error {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for i := range r.Topics {
		r.Topics[i].print(table)
	}
	for i := range r.Users {
		r.Users[i].print(table)
	}
	for i := range r.Settings {
		r.Settings[i].print(table)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	_, err := io.WriteString(out, text.String())
	return err
}

func (c *Change) print(table io.Writer) {
	printRow(table, c.Topic, c.outcome())
	if c.Partitions != nil {
		fmt.Fprintf(table, "  partitions\t%s\n", c.Partitions)
	}
	for _, s := range c.Config {
		value := transition(s)
		if c.Action == Create {
			value = orBrokers(s.To)
		}
		printRow(table, "  "+s.Key, value)
	}
	printEach(table, "note", c.Notes)
	for _, warning := range c.Warnings {
		// All warnings go to standard error. This one also keeps its row, which scripts may read.
		if strings.HasPrefix(warning, admin.RemoteDeletion) {
			printRow(table, "  warning", warning)
		}
	}
	printEach(table, "error", c.Errors)
}

func printRow(table io.Writer, name, text string) {
	fmt.Fprintf(table, "%s\t%s\n", printable.Text(name), printable.Text(text))
}

func printEach(table io.Writer, name string, texts []string) {
	for _, text := range texts {
		printRow(table, "  "+name, text)
	}
}

func (c *Change) outcome() string { return outcome(c.Action, c.Done, c.Errors, c.Place) }

func outcome(action Action, done bool, errs []string, place manifest.Place) string {
	switch {
	case len(errs) > 0:
		return "failed, see " + place.String()
	case action == None:
		return "unchanged"
	case action == Create && done:
		return "created"
	case action == Create:
		return "would be created"
	case done:
		return "changed"
	default:
		return "would be changed"
	}
}

// String is FROM → TO, or the number of a new topic.
func (c Count) String() string {
	switch {
	case c.To == 0:
		return "the broker's default"
	case c.From == 0:
		return strconv.Itoa(int(c.To))
	default:
		return fmt.Sprintf("%d → %d", c.From, c.To)
	}
}

// transition is FROM → TO; "default" is that of the broker.
func transition(s Setting) string { return orBrokers(s.From) + " → " + orBrokers(s.To) }

func orBrokers(value *string) string {
	switch {
	case value == nil:
		return "default"
	case *value == "":
		return `""`
	default:
		return *value
	}
}
