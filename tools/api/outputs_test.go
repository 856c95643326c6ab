package main

import (
	"strings"
	"testing"
)

const commandLine = `package cli

const exitFailed = 1

type command struct {
	Use string
	Run func() int
}

type lag struct{ Total int64 'json:"total"' }

type group struct {
	Name string 'json:"name"'
	Note string 'json:"note,omitempty"'
	Lags []*lag 'json:"lags"'
}

func run[T any](_, _ any, key string, write func(any, T)) int { return exitFailed }

func groups() []command {
	return []command{{Use: "groups"}, {Use: "list [NAME]", Run: func() int { return run(0, 0, "all", writeGroups) }}}
}

func writeGroups(any, []group) {
	print("GROUP STATE LAG")
	header := "ID HOST"
	header += " RACK"
	print(header, []any{"Cluster:", 1})
}
`

func TestOutputMayOnlyGrow(t *testing.T) {
	r := newRepository(t)
	r.write("go.mod", "module github.com/kaas-rs/kaas\n\ngo 1.26\n")
	outputs := func(source string) names {
		r.write("kaas-broker/internal/cli/cli.go", strings.ReplaceAll(source, "'", "`"))
		found := names{}
		if err := readOutputs(t.Context(), r.root, found); err != nil {
			t.Fatal(err)
		}
		return found
	}
	before := outputs(commandLine)
	const table, json = "table kaas groups list: ", "json kaas groups list: .all"
	for name, test := range map[string]struct{ from, to, lost string }{
		"appended column":        {"LAG", "LAG TYPE", ""},
		"new field":              {"\tName ", "\tType string\n\tName ", ""},
		"field always present":   {",omitempty", "", ""},
		"renamed function":       {"writeGroups", "show", ""},
		"inserted column":        {"STATE", "TYPE STATE", table + "GROUP STATE LAG"},
		"renamed column":         {"LAG", "LAG-MS", table + "GROUP STATE LAG"},
		"removed column":         {" LAG", "", table + "GROUP STATE LAG"},
		"before optional column": {"ID HOST", "ID HOST PORT", table + "ID HOST RACK"},
		"renamed label":          {"Cluster:", "Id:", "label kaas groups list: Cluster:"},
		"renamed key":            {`"all"`, `"list"`, json + " array"},
		"renamed field":          {`"total"`, `"sum"`, json + "[].lags[].total number"},
		"changed type":           {"int64", "string", json + "[].lags[].total number"},
		"field made optional":    {`"name"`, `"name,omitempty"`, json + "[].name string"},
		"changed exit code":      {"= 1", "= 3", "exit kaas groups list: 1 failed"},
	} {
		after, lost := outputs(strings.ReplaceAll(commandLine, test.from, test.to)), names{}
		for output := range before {
			if !after.offers(output) {
				lost.add(output)
			}
		}
		if test.lost == "" && len(lost) > 0 || test.lost != "" && !lost[test.lost] {
			t.Errorf("%s: lost %v, want %q", name, lost, test.lost)
		}
	}
}
