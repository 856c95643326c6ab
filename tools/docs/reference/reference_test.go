package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kaas-rs/kaas/tools/inventory"
)

func pageOn(files map[string]string) *page {
	tree := fstest.MapFS{"tools/docs/reference/pages/apis-unsupported.md": {}}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return &page{tree: tree}
}

const description = "DESCRIPTION"

// Each page shows the description of an item, and fails without one.
func TestItemsNeedADescription(t *testing.T) {
	for name, test := range map[string]struct {
		files map[string]string
		write func(p *page, text string)
	}{
		"broker setting": {write: func(p *page, text string) {
			writeSettings(p, facts{BrokerKeys: []setting{{Name: "a.b", Served: true, Doc: text}}})
		}},
		"topic setting": {write: func(p *page, text string) { writeSettings(p, facts{TopicKeys: []setting{{Name: "a.b", Doc: text}}}) }},
		"command":       {write: func(p *page, text string) { writeCommand(p, command{Name: "kaas a", Short: text}) }},
		"flag": {write: func(p *page, text string) {
			writeCommand(p, command{Name: "kaas", Short: "Runs", Flags: []commandFlag{{Name: "a", Usage: text}}})
		}},
		"chart value": {
			map[string]string{valuesFile: "a:\n  # B.\n  b: 1\n  # " + description + "\n  c: {}\n", inventory.ChartSchema: "{}"},
			func(p *page, _ string) { writeChart(p) },
		},
		"resource field": {
			map[string]string{"deploy/crds/a.yaml": `spec: {versions: [{schema: {openAPIV3Schema: {description: A, properties: {spec: {properties:
  {a: {description: A, items: {properties: {b: {description: "` + description + `"}}}}}}}}}}]}`},
			func(p *page, _ string) { writeCRDs(p) },
		},
		"health field": {
			map[string]string{"kaas-broker/internal/adminapi/health/a.go": "package health\ntype Report struct {\n// A.\nA []B `json:\"a\"`\n}\n" +
				"type B struct {\n// " + description + "\nC int `json:\"c\"`\n}"},
			func(p *page, _ string) { writeHealth(p) },
		},
		"metric": {
			map[string]string{
				metricsFile:           "- metrics: [{name: kaas.a}]",
				"kaas-telemetry/a.go": `package a; var _, _ = m.Int64Counter("kaas.a", metric.WithDescription("` + description + `"))`,
			},
			func(p *page, _ string) { writeMetrics(p, nil) },
		},
	} {
		for _, text := range []string{"It is described.", ""} {
			files := map[string]string{}
			for file, content := range test.files {
				files[file] = strings.ReplaceAll(content, description, text)
			}
			p := pageOn(files)
			test.write(p, text)
			err := errors.Join(p.errs...)
			if text != "" && (err != nil || !strings.Contains(p.String(), text)) {
				t.Errorf("%s: %v\n%s", name, err, p)
			}
			if text == "" && (err == nil || !strings.Contains(err.Error(), "has no description")) {
				t.Errorf("%s without a description: %v", name, err)
			}
		}
	}
}

func TestSourcesMustAgree(t *testing.T) {
	const handler = "kaas-broker/internal/kafka/api/a.go"
	apis := func(p *page) { writeAPIs(p, []api{{Key: 1, Name: "Fetch", Served: true, Max: 4}}) }
	metrics := func(p *page) { writeMetrics(p, []instrument{{Name: "kaas.a", Help: "A."}}) }
	for want, test := range map[string]struct {
		files map[string]string
		write func(*page)
	}{
		"API Fetch has no description": {nil, apis},
		"the broker serves v0-v4":      {map[string]string{handler: "package api\n// Fetch, key 1, v0-v3.\n// Deviations: none.\n"}, apis},
		`lacks "Deviations:"`:          {map[string]string{handler: "package api\n// Fetch, key 1, v0-v4 (KIP-1).\n"}, apis},
		"metric kaas.a is not in":      {map[string]string{metricsFile: "[]"}, metrics},
		"nothing measures it":          {map[string]string{metricsFile: "- metrics: [{name: kaas.a}, {name: kaas.b}]"}, metrics},
		"it is in the schema":          {map[string]string{valuesFile: "# A.\na: 1", inventory.ChartSchema: `{"properties": {"b": {}}}`}, writeChart},
	} {
		p := pageOn(test.files)
		test.write(p)
		if len(p.errs) != 1 || !strings.Contains(p.errs[0].Error(), want) {
			t.Errorf("got %v, want one error with %q", p.errs, want)
		}
	}
}

func TestProse(t *testing.T) {
	for text, want := range map[string]string{
		"See log.dirs, or\n(acks=all) NOT_LEADER.": "See `log.dirs`, or (`acks=all`) `NOT_LEADER`.",
		`Not "<default>", orders-* or [a](b).`:     `Not "&lt;default>", orders-\* or \[a\](b).`,
		"Kafka 3.7 has `a *b`; see docs/a/b.md.":   "Kafka 3.7 has `a *b`; see [docs/a/b.md](../a/b.md).",
	} {
		if got := prose(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCheckFindsAStalePageAndChangesNothing(t *testing.T) {
	file, p := filepath.Join(t.TempDir(), "a.md"), pageOn(nil)
	p.paragraph("old")
	if err := errors.Join(p.save(file, false), p.save(file, true)); err != nil {
		t.Fatal(err)
	}
	p.paragraph("new")
	if err := p.save(file, true); err == nil {
		t.Error("a stale page passes")
	}
	if got, err := os.ReadFile(file); string(got) != "old\n" {
		t.Errorf("the check left %q, %v", got, err)
	}
}

func TestCommonFlagsAreDescribedOnce(t *testing.T) {
	kaas := command{Name: "kaas", Short: "Runs"}
	for range commonUses {
		kaas.Commands = append(kaas.Commands, command{Name: "kaas a", Short: "Acts", Flags: []commandFlag{{Name: "wait", Usage: "the usual"}}})
	}
	kaas.Commands = append(kaas.Commands, command{Name: "kaas b", Short: "Acts", Flags: []commandFlag{{Name: "wait", Usage: "its own"}}})
	p := pageOn(nil)
	writeCommands(p, kaas, command{Name: "kaas-log", help: "help"})
	for text, want := range map[string]int{"the usual": 1, "its own": 1, "(#common-flags): `--wait`.": commonUses} {
		if got := strings.Count(p.String(), text); got != want {
			t.Errorf("%q stands %d times, want %d", text, got, want)
		}
	}
}

func TestIgnoredKeysAreGrouped(t *testing.T) {
	got := strings.Join(byFirstWord([]string{"b.x", "a.y", "b.*", "a.x", "a.y", "bc.x"}), "\n")
	if want := "`a.x`, `a.y`\n`b.*`\n`bc.x`"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSettingsAreDescribedOnce(t *testing.T) {
	p := pageOn(nil)
	writeSettings(p, facts{
		BrokerKeys: []setting{
			{Name: "log.a", Served: true, Doc: "Age."},
			{Name: "log.b", Served: true, Doc: "Size. Smaller in memory."},
			{Name: "group.c", Served: true, Doc: "Delay, unless the group sets c."},
		},
		TopicKeys: []setting{
			{Name: "a", Broker: "log.a", Doc: "Age."},
			{Name: "b", Broker: "log.b", Doc: "Size."},
			{Name: "x", Doc: "No effect: no replicas."},
			{Name: "y", Doc: "No effect: no replicas."},
		},
		GroupKeys: []setting{{Name: "c", Broker: "group.c", Doc: "Delay."}},
	})
	for _, text := range []string{"Age", "`a` for topics", "Smaller", "Delay", "`c` for groups", "- `x`, `y`: no", "no replicas"} {
		if got := strings.Count(p.String(), text); got != 1 {
			t.Errorf("%q stands %d times, want once", text, got)
		}
	}
}

func TestOnlyRepeatedHelpIsReplaced(t *testing.T) {
	kaas := command{Commands: []command{{Name: "kaas a", Long: "Run kaas a twice.\n\nMore."}}}
	got := withoutRepeatedHelp(command{Commands: []command{
		{Name: "tool b", help: "tool b DIR\n\nRun tool b twice.\n"},
		{Name: "tool c", help: "tool c DIR\n\nRun tool c once.\n"},
	}}, kaas).Commands
	if got[0].help != "" || got[0].Arguments != "DIR" || !strings.Contains(got[0].Short, "`kaas a`") || got[1].help == "" {
		t.Errorf("got %+v", got)
	}
}

func TestAttributesAreNamedOnce(t *testing.T) {
	for help, want := range map[string]string{
		"Calls, by API and state. More.": "Calls. More.",
		"Calls, by API and state: ok.":   "Calls, by API and state: ok.",
	} {
		if got := withoutAttributes(help, []string{"api", "state"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
