package main

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// repository is a small repository without problems. Tests write ~ for a backtick.
var repository = map[string]string{
	"README.md": "# kaas\n",
	"Makefile":  "ARGS ?=\nrun: build\n",
	summary:     "- [Page](page.md)\n- Reference\n    - [Commands](reference/commands.md)\n    - [Settings](reference/settings.md)\n",
	commandsPage: generatedMark + " -->\n## Common flags\n| ~-o, --output FORMAT~ | |\n## kaas\n| ~--data-dir DIR~ | |\n| ~--override KEY=VALUE~ | |\n" +
		"### kaas users\n[Common flags](#common-flags): ~--output~.\n#### kaas users add\n| ~--dry-run~ | |\n" +
		"### kaas config\n| ~-t, --topic TOPIC~ | |\n#### kaas config set\n",
	settingsPage: generatedMark + " -->\n## Broker settings\n| ~num.partitions~ | |\n| ~kaas.data.dir~ | ~KAAS_DATA_DIR~ |\n" +
		"## Topic settings\n| ~retention.ms~ | |\n## Ignored\n- ~zookeeper~, ~zookeeper.*~\n",
	inventory.ChartSchema: `{"additionalProperties": false, "properties": {
		"broker": {"additionalProperties": false, "properties": {"replicaCount": {}, "replicas": true, "config": {}}},
		"other": {"$ref": "#/properties/broker"},
		"listeners": {"items": {"additionalProperties": false, "properties": {"port": {}}}}}}`,
	"docs/page.md":        "# Page\n",
	"docs/moved.md":       "# Moved\n\n" + movedMark + "\n",
	"kaas-storage/log.go": "package storage\n",

	"kaas-storage/DESIGN.md":         "# Design\n",
	"kaas-storage/internal/claim.go": "package internal\n",
}

func problemsWith(t *testing.T, file, text string, released ...releasedLink) []string {
	t.Helper()
	files := maps.Clone(repository)
	files[file] = text
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "~", "`"))}
	}
	problems, err := check(tree, append(slices.Collect(maps.Keys(tree)), "deleted.md"), released...)
	if err != nil {
		t.Fatal(err)
	}
	return problems
}

func fenced(language, text string) string { return "~~~" + language + "\n" + text + "\n~~~\n" }

func TestGoodPages(t *testing.T) {
	for _, text := range []string{
		"# A ~b.c~, d?\n# Twice\n# Twice\n[a](#a-bc-d) [b](#twice-1) [c](../kaas-storage/log.go#L1) [d](https://example.com/x.md)",
		"\ufeff# Saved on Windows\r\n[a](#saved-on-windows)\r\n" + fenced("sh", "kaas \\\r\n --data-dir d\r"),
		fenced("text", "[a](gone.md) kaas nothing"),
		"~kaas-storage/log.go:12~ ~log.go~ ~kaas-storage/*.go~ ~kaas-storage/v0.1.0~ ~kaas-storage/vfs.FS~ ~data/topics~",
		fenced("console", "$ bin/kaas users add ada -o json \\\n    --dry-run\nkaas said (this\n$ cat <<EOF\nmake nothing\nEOF"),
		fenced("sh", `KAAS_DATA_DIR=d make run ARGS="--data-dir $PWD --override listener.name.a.num.partitions=1"`),
		fenced("sh", `kaas --override zookeeper.connect=x; helm install --set 'listeners[0].port=1,broker.config.num\.partitions=2'`),
		fenced("sh", `helm install --set 'listeners={a,old=new}'`),
		"1. a\n    - b\n\n" + fenced("yaml", "a:\n  - b"),
		fenced("yaml", "apiVersion: v1\nbroker: {anything: 1}"),
	} {
		if problems := problemsWith(t, "docs/page.md", text); len(problems) > 0 {
			t.Errorf("%q: %q", text, problems)
		}
	}
}

func TestLengthOfTaskPages(t *testing.T) {
	full := movedMark + "\n\n" + strings.Repeat("word\n", maxTaskWords-2) + "\n"
	for name, test := range map[string]struct {
		folder, more string
		tooLong      bool
	}{
		"at the limit": {"operate", "[one](a.md)'s **two**. <a id=\"b\"></a>", false},
		"code":         {"operate", fenced("text", "one two three"), false},
		"reference":    {"reference", "one two three", false},
		"paragraph":    {"operate", "one ~two~ three", true},
		"list":         {"start", "- one\n    - two\n- three", true},
		"table":        {"security", "|one|two|\n|---|---|\n|three||", true},
	} {
		got := strings.Join(problemsWith(t, "docs/"+test.folder+"/a.md", full+test.more), "\n")
		if (got != "") != test.tooLong || test.tooLong && !strings.Contains(got, "has 1201 words") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestLinksToNotesForContributors(t *testing.T) {
	for _, test := range []struct {
		page, link string
		refused    bool
	}{
		{"docs/page.md", "../kaas-storage/DESIGN.md#design", true},
		{"docs/page.md", "../kaas-storage/internal/claim.go", true},
		{"docs/page.md", "../kaas-storage/internal/", true},
		{"README.md", "kaas-storage/DESIGN.md", true},
		{"deploy/helm/README.md", "../../kaas-storage/DESIGN.md", true},
		{"docs/page.md", "../kaas-storage/log.go", false},
		{"docs/page.md", "https://example.com/internal/DESIGN.md", false},
		{"CONTRIBUTING.md", "kaas-storage/internal/claim.go", false},
		{"kaas-storage/README.md", "DESIGN.md", false},
	} {
		got := strings.Join(problemsWith(t, test.page, "[a]("+test.link+")"), "\n")
		if (got != "") != test.refused || test.refused && !strings.Contains(got, "is for contributors") {
			t.Errorf("%s links to %s: got %q", test.page, test.link, got)
		}
	}
}

func TestMistakes(t *testing.T) {
	const page = "docs/page.md"
	for _, test := range []struct{ file, text, want string }{
		{page, "\n\n[a](gone.md)", "docs/page.md:3: docs/gone.md does not exist"},
		{page, "![a][b]\n\n[b]: gone.png", "docs/gone.png does not exist"},
		{page, "[a](../../outside.md)", "../outside.md does not exist"},
		{page, "[a](/README.md)", "must be relative"},
		{page, "[a](%zz)", "invalid link"},
		{page, "[a](../README.md#gone)", "README.md has no heading #gone"},
		{page, "[a](#comment)\n" + fenced("sh", "# comment"), "has no heading #comment"},
		{page, "~kaas-storage/gone~", "cited path kaas-storage/gone"},
		{page, "~og.go:3~", "cited path og.go"},
		{"a.go", "\n// See docs/gone.md.", "a.go:2: docs/gone.md does not exist"},
		{"alerts.yaml", "url: docs/page.md#gone", "has no heading #gone"},
		{"kaas-storage/DESIGN.md", fenced("go", "~Gone~") + "~Log.Gone~", "kaas-storage/DESIGN.md:4: Log.Gone does not exist"},
		{"docs/new.md", "# New", "docs/new.md:1: the page is not in docs/SUMMARY.md"},
		{page, "1. a\n   - b", "docs/page.md:2: indent nested lists"},
		{page, "~kaas user add~", "kaas has no command user"},
		{page, fenced("sh", "true\nkaas users remove ada"), "docs/page.md:3: kaas users has no command remove"},
		{page, fenced("console", "$ kaas users add ada \\\n  --data-dir d"), "kaas users add has no flag --data-dir"},
		{page, fenced("sh", "x=$(kubectl exec kaas-0 -- /kaas --dir=d | cat)"), "kaas has no flag --dir"},
		{page, fenced("sh", "docker run -p 1:1 example.com/kaas:1 --dir d"), "kaas has no flag --dir"},
		{page, fenced("sh", "make walk"), "no target walk"},
		{page, fenced("sh", "make run SUITE=walk"), "no suite walk"},
		{page, fenced("sh", "make run FLAGS=1"), "no variable FLAGS"},
		{page, fenced("sh", "make run ARGS='--override retention.ms=1'"), "no broker setting retention.ms"},
		{page, fenced("sh", "kafka-topics.sh --topic a --config num.partitions=1"), "no topic setting num.partitions"},
		{page, fenced("sh", "kaas config set -t a num.partitions=1"), "no topic setting num.partitions"},
		{page, fenced("sh", "kaas config set retention.ms=1"), "no broker setting retention.ms"},
		{page, fenced("sh", "export KAAS_DATADIR=d"), "kaas has no KAAS_DATADIR"},
		{page, fenced("sh", "scripts/gone.sh"), "scripts/gone.sh does not exist"},
		{page, fenced("sh", "echo 'open"), "invalid shell"},
		{page, fenced("properties", "kaas.data.directory = d"), "kaas has no kaas.data.directory"},
		{page, fenced("sh", "helm install --set broker.replicaCount=1,other.size=2"), "no value other.size"},
		{page, fenced("sh", "helm install --set=broker.replicas=1"), "no value broker.replicas"},
		{page, fenced("yaml", "listeners: [{prot: {a: 1}}]"), "no value listeners.prot"},
		{page, fenced("yaml", "broker: {config: {num.partition: 1}}"), "no broker setting num.partition"},
		{page, fenced("yaml", "a: ["), "invalid YAML"},
	} {
		if problems := problemsWith(t, test.file, test.text); len(problems) != 1 || !strings.Contains(problems[0], test.want) {
			t.Errorf("%.80q: got %q, want one problem with %q", test.text, problems, test.want)
		}
	}
}
