package main

import (
	"errors"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
)

func TestGrowthRowsHaveDistinctNames(t *testing.T) {
	seen := map[string]bool{}
	for _, row := range growthRows("") {
		if seen[row.name] {
			t.Errorf("two rows are named %q, and would share their results", row.name)
		}
		seen[row.name] = true
	}
}

// withoutGrowthRow says why a command has no row.
var withoutGrowthRow = map[string]string{
	"kaas backups adopt":      "restic does the work",
	"kaas backups create":     "restic does the work, after kaas snapshots create and verify",
	"kaas brokers unregister": "it succeeds once for each broker",
	"kaas check-storage":      "it reads no topic",
	"kaas drill":              "it has topics of its own, and waits for faults",
	"kaas format-level set":   "it succeeds once for each level",
	"kaas mirror create":      "it succeeds once for each mirror",
	"kaas mirror delete":      "it succeeds once for each mirror",
	"kaas mirror push":        "it needs a promoted mirror",
	"kaas move-cluster-dir":   "it reads no topic",
	"kaas snapshots restore":  "it succeeds once for each directory",
	"kaas topics restore":     "it needs soft deletion, with which the other rows would grow the inventory",
	"kaas volumes drain":      "it succeeds once for each volume",
}

func TestEveryAPIAndCommandHasAGrowthRow(t *testing.T) {
	var names strings.Builder
	for _, row := range growthRows("") {
		names.WriteString(" " + strings.NewReplacer("; ", " kaas ", ",", "").Replace(row.name) + " ")
	}
	page, err := os.ReadFile("../../../docs/reference/apis.md")
	if err != nil {
		t.Fatal(err)
	}
	var wanted []string
	for _, row := range regexp.MustCompile(`(?m)^\| \d+ \| \[?(\w+)`).FindAllStringSubmatch(string(page), -1) {
		wanted = append(wanted, row[1])
	}
	if len(wanted) == 0 {
		t.Fatal("the reference lists no API")
	}
	for commands := cli.NewCommand().Commands(); len(commands) > 0; commands = commands[1:] {
		if command := commands[0]; command.HasAvailableSubCommands() {
			commands = slices.Concat(commands, command.Commands())
		} else if !command.Hidden {
			wanted = append(wanted, command.CommandPath())
		}
	}
	for _, name := range wanted {
		_, exempt := withoutGrowthRow[name]
		if has := strings.Contains(names.String(), " "+name+" "); has == exempt {
			t.Errorf("%s needs either a row or an exemption", name)
		}
	}
}

func TestGrowthReportNamesMissedTargetsAndFailures(t *testing.T) {
	rows := []growthRow{{name: "steep", scope: oneItem}, {name: "slow", scope: allItems}, {name: "refused", scope: oneItem}}
	report := growthReport{Costs: map[string]growthCosts{
		nameKaas:       {"steep": {{CPU: 1}, {CPU: 4, Elapsed: 5}}, "slow": {{CPU: 1}, {CPU: 10, Elapsed: 5}}, "refused": {{CPU: 1}, {Error: "no"}}},
		nameKafkaCache: {"slow": {{CPU: 1}, {CPU: 10}}},
	}}
	for i, want := range [][]string{
		{"steep", "one", "1.00", "4.00", "4.00", "", "", "5.00", "growth"},
		{"slow", "all", "1.00", "10.0", "10.0", "10.0", "1.00", "5.00", "ratio"},
		{"refused", "one", "", "", "", "", "", "", "not measured"},
	} {
		if got := report.cells(rows[i]); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if err := report.failures(rows); err == nil || !strings.HasSuffix(err.Error(), "refused: no") {
		t.Errorf("the failures are %v", err)
	}
}

func TestErrorOfOnePartitionFailsARequest(t *testing.T) {
	response := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: make([]kmsg.FetchResponseTopicPartition, 2)}}}
	if err := firstErrorIn(reflect.ValueOf(response)); err != nil {
		t.Fatal(err)
	}
	response.Topics[0].Partitions[1].ErrorCode = kerr.OffsetOutOfRange.Code
	if err := firstErrorIn(reflect.ValueOf(response)); !errors.Is(err, kerr.OffsetOutOfRange) {
		t.Errorf("got %v", err)
	}
}
