//go:build unix

package browser

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi/display"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// expectSameAsCommandLine compares the page of an idle cluster with what the commands print. The
// cluster has one topic, orders, and one group.
func expectSameAsCommandLine(t *testing.T, b *tab, bootstrap, group string) {
	t.Helper()
	kaas := func(arguments ...string) string {
		command := harness.Command{Program: harness.Binary(t), Arguments: append(arguments, "-b", bootstrap)}
		return command.Run(t)
	}
	status := kaas("status")
	for i, broker := range table(t, status, "BROKER") {
		expectRow(b, "#brokers", i, broker, "State", "Leads")
	}
	size := regexp.MustCompile(`\ndefault +6 +(\S+ \S+)`).FindStringSubmatch(status)
	if size == nil {
		t.Fatalf("no size of the volume in\n%s", status)
	}
	expectRow(b, "#topics", 0, map[string]string{"SIZE": size[1]}, "Size")
	listed := table(t, kaas("groups"), "GROUP")[0]
	listed["GROUP-TYPE"] = listed["TYPE"]
	expectRow(b, "#groups", 0, listed, "State", "Group type", "Lag")

	b.click("#topics .link")
	for i, partition := range table(t, kaas("topics", "describe", "orders"), "PARTITION") {
		expectRow(b, "#details-table", i, partition, "Partition", "Leader", "Start", "End")
	}
	b.click("#details form button")
	b.click("#groups .link")
	for i, offset := range table(t, kaas("groups", "describe", group), "TOPIC") {
		expectRow(b, "#details-table", i, offset, "Committed", "End", "Lag")
	}
	b.click("#details form button")

	b.await(`void import("./status/format.js").then((format) => { window.bytes = format.bytes })`, "undefined")
	for _, n := range []int64{0, 999, 1000, 1024, 1150, 999_949, 999_951, 5_250_000_000, 1 << 40, 1 << 62} {
		b.await(fmt.Sprintf("bytes(%d)", n), "^"+regexp.QuoteMeta(display.Bytes(n))+"$")
	}
}

// table returns the rows, by column name, of the table whose first column has this name.
func table(t *testing.T, output, first string) (rows []map[string]string) {
	t.Helper()
	text := regexp.MustCompile(`(?m)^` + first + ` (.+\n){2,}`).FindString(output)
	if text == "" {
		t.Fatalf("no table %s in\n%s", first, output)
	}
	lines, gap := strings.Split(strings.TrimSpace(text), "\n"), regexp.MustCompile(`  +`)
	for _, line := range lines[1:] {
		row, cells := map[string]string{}, gap.Split(line, -1)
		for i, name := range gap.Split(lines[0], -1) {
			row[name] = cells[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// expectRow requires that a table of the page has columns with these titles, and in one row the
// same text as the command's columns of the same names.
func expectRow(b *tab, section string, index int, want map[string]string, titles ...string) {
	b.t.Helper()
	for _, title := range titles {
		text, found := want[strings.ReplaceAll(strings.ToUpper(title), " ", "-")]
		if !found {
			b.t.Fatalf("the command has no column %s: %v", title, want)
		}
		rows := element(section+" table") + ".rows"
		column := fmt.Sprintf("[...%s[0].cells].findIndex((cell) => cell.textContent === %q)", rows, title)
		b.await(fmt.Sprintf("%s[%d].cells[%s].textContent", rows, index+1, column), "^"+regexp.QuoteMeta(text)+"$")
	}
}
