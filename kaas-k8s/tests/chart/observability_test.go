package chart

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

var (
	rulesFile     = filepath.Join(chartDir, "rules", "kaas.yaml")
	dashboardFile = filepath.Join(chartDir, "dashboards", "kaas.json")
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func findPromtool(t *testing.T) string {
	t.Helper()
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("promtool is not in PATH; Debian has it in the package prometheus")
	}
	return promtool
}

// Each alert fires when it should, and none in a healthy cluster.
func TestAlertRules(t *testing.T) {
	nightlyWithHelm3(t)
	t.Parallel()
	promtool := findPromtool(t)
	for _, arguments := range [][]string{{"check", "rules", rulesFile}, {"test", "rules", "testdata/rules/alerts.yaml", "testdata/rules/days.yaml", "testdata/rules/applications.yaml", "testdata/rules/canary.yaml"}} {
		if output, err := exec.CommandContext(t.Context(), promtool, arguments...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(arguments, " "), err, output)
		}
	}
}

// The runbook has a section for each alert, and none for an alert that does not exist.
func TestRunbook(t *testing.T) {
	nightlyWithHelm3(t)
	var rules struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, rulesFile)), &rules); err != nil {
		t.Fatal(err)
	}
	sections := map[string]bool{}
	for _, heading := range regexp.MustCompile(`(?m)^## (Kaas.*)$`).FindAllStringSubmatch(read(t, "../../../docs/runbook.md"), -1) {
		sections[heading[1]] = true
	}
	for _, group := range rules.Groups {
		for _, rule := range group.Rules {
			if rule.Alert == "" {
				continue
			}
			if !sections[rule.Alert] {
				t.Errorf("docs/runbook.md has no section %s", rule.Alert)
			}
			if link := rule.Annotations["runbook_url"]; link != "docs/runbook.md#"+strings.ToLower(rule.Alert) {
				t.Errorf("%s leads to %s", rule.Alert, link)
			}
			delete(sections, rule.Alert)
		}
	}
	for name := range sections {
		t.Errorf("docs/runbook.md has a section %s, and there is no such alert", name)
	}
}

// Rules and dashboard ask for metrics that there are, by the names in docs/reference/metrics.md.
func TestQueriesNameMetrics(t *testing.T) {
	nightlyWithHelm3(t)
	known := map[string]bool{}
	for _, name := range regexp.MustCompile("`(kaas_[a-z_]+)`").FindAllStringSubmatch(read(t, "../../../docs/reference/metrics.md"), -1) {
		known[name[1]] = true
	}
	for _, file := range []string{rulesFile, dashboardFile} {
		text := read(t, file)
		if filepath.Ext(file) == ".json" && !json.Valid([]byte(text)) {
			t.Errorf("%s is no JSON", file)
		}
		for _, name := range regexp.MustCompile(`\bkaas_[a-z_]+`).FindAllString(text, -1) {
			base := regexp.MustCompile(`_seconds_(bucket|count|sum)$`).ReplaceAllString(name, "_seconds")
			if !known[base] {
				t.Errorf("%s asks for %s, which docs/reference/metrics.md does not have", file, name)
			}
		}
	}
}
