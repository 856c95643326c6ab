package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"golang.org/x/term"

	"github.com/kaas-rs/kaas/kaas-auth/printable"
)

// page is the text form of a result. It escapes everything that is written to it, so that a name
// from the cluster cannot add a line or a column, or control the terminal.
type page struct {
	text strings.Builder
	// failures are the entries that have an error. They go to standard error in every format.
	failures []string
	// warnings go there too, and do not change the exit code.
	warnings []string
}

func (p *page) linef(format string, args ...any) {
	p.text.WriteString(printable.Text(fmt.Sprintf(format, args...)) + "\n")
}

// paragraph separates what follows from what is already there.
func (p *page) paragraph() {
	if p.text.Len() > 0 {
		p.text.WriteString("\n")
	}
}

// table writes aligned rows under a header, whose columns are separated by spaces.
func (p *page) table(header string, rows [][]any) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	if header != "" {
		fmt.Fprintln(table, strings.ReplaceAll(header, " ", "\t"))
	}
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, value := range row {
			cells[i] = printable.Text(cell(value))
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	_ = table.Flush() // a Builder does not fail
	p.text.WriteString(trimLines(text.String()))
}

// failed records the error of an entry, and reports whether there is one.
func (p *page) failed(name, message string) bool {
	if message != "" {
		p.failures = append(p.failures, name+": "+message)
	}
	return message != ""
}

// cell formats a value. A dash stands for an empty value, and for Kafka's -1, so that every row has
// the same number of words.
func cell(value any) string {
	text := fmt.Sprint(value)
	switch v := value.(type) {
	case []int32:
		text = strings.ReplaceAll(strings.Trim(text, "[]"), " ", ",")
	case time.Time:
		if text = ""; !v.IsZero() {
			text = v.Format(time.RFC3339)
		}
	case float64:
		text = strconv.FormatFloat(v, 'f', -1, 64)
	case int32, int64:
		if text == "-1" {
			text = ""
		}
	}
	if text == "" {
		return "-"
	}
	return text
}

// trimLines removes the spaces that a table leaves at the ends of lines.
func trimLines(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	return strings.Join(lines, "\n")
}

func printJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(printable.JSON(out))
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}

func isTerminal(stream any) bool {
	file, is := stream.(*os.File)
	return is && term.IsTerminal(int(file.Fd()))
}

// makePrivate restricts a file that everybody can read to its owner, before it gets a secret. A shell
// creates such a file for a redirection. Other modes are the user's choice, and stay.
func makePrivate(out io.Writer) error {
	file, is := out.(*os.File)
	if !is {
		return nil
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Mode()&0o004 == 0 {
		return err
	}
	return file.Chmod(info.Mode() &^ 0o077)
}
