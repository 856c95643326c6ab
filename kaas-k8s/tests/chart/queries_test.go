package chart

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// monitoring is what a release gives Prometheus and Grafana.
type monitoring struct {
	rules           []byte // a rule file
	file, dashboard string
}

func renderMonitoring(t *testing.T, release, namespace string, values ...string) monitoring {
	t.Helper()
	arguments := []string{
		"template", release, chartDir, "--namespace", namespace, "--api-versions", "monitoring.coreos.com/v1",
		"--set", "observability.alerts.enabled=true,observability.dashboard.enabled=true,backup.schedule=@daily,backup.existingSecret=s",
	}
	output, message, ok := runHelm(t, append(arguments, values...)...)
	if !ok {
		t.Fatal(message)
	}
	var rule struct{ Spec json.RawMessage }
	var dashboards corev1.ConfigMap
	found := parse(t, output)
	found.read(t, "PrometheusRule/"+release, &rule)
	found.read(t, "ConfigMap/"+release+"-dashboard", &dashboards)
	m := monitoring{rules: rule.Spec}
	for file, dashboard := range dashboards.Data {
		m.file, m.dashboard = file, dashboard
	}
	return m
}

// queriesOf returns each expr of a document, and the definition of each variable of a dashboard.
func queriesOf(t *testing.T, document []byte) (queries []string) {
	t.Helper()
	var walk func(value any)
	walk = func(value any) {
		switch value := value.(type) {
		case []any:
			for _, item := range value {
				walk(item)
			}
		case map[string]any:
			for key, inner := range value {
				if query, is := inner.(string); is && (key == "expr" || key == "definition") {
					queries = append(queries, query)
				}
				walk(inner)
			}
		}
	}
	var root any
	if err := yaml.Unmarshal(document, &root); err != nil {
		t.Fatal(err)
	}
	walk(root)
	return queries
}

// token matches the parts of PromQL. Only a selector of series fills the first group.
var token = regexp.MustCompile(`\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)|\[[^\]]*\]|"[^"]*"|\b\d[\w.]*` +
	`|\b(?:and|or|unless|offset|bool)\b|\w+\s*(?:\(|\b(?:by|without)\s*\([^)]*\))` +
	`|([A-Za-z_:][\w:]*(?:\{(?:"[^"]*"|[^}])*\})?|\{(?:"[^"]*"|[^}])*\})`)

// Every selector of every query has the matchers of its release, whatever the metric is called.
func TestQueriesAreLimitedToTheirRelease(t *testing.T) {
	const recorded = `kaas_release="shop/kaas"`
	byJob := []string{`job="shop/kaas"`, `job="shop/kaas-operator"`, recorded}
	for name, test := range map[string]struct{ values, matchers []string }{
		"PodMonitor":  {[]string{"--set", "observability.podMonitor.enabled=true,networkPolicy.trustedNamespaces={monitoring}"}, byJob},
		"OTLP":        {[]string{"--set", "observability.otlp.metrics.endpoint=http://collector/v1/metrics"}, byJob},
		"annotations": {nil, []string{`namespace="shop", pod=~"kaas-[0-9]+"`, `namespace="shop", pod=~"kaas-operator-`, recorded}},
		"own labels": {
			[]string{"--set-json", `observability.selectors={"brokers": "site=~\"a\\\\.b$1\"", "operator": "app=\"o\""}`},
			[]string{`site=~"a\\.b$1"`, `app="o"`, recorded},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := renderMonitoring(t, "kaas", "shop", test.values...)
			queries := slices.Concat(queriesOf(t, m.rules), queriesOf(t, []byte(m.dashboard)))
			if len(queries) < 80 {
				t.Fatalf("found only %d queries", len(queries))
			}
			for _, query := range queries {
				selectors := 0
				for _, match := range token.FindAllStringSubmatch(query, -1) {
					if match[1] == "" {
						continue
					}
					if selectors++; !slices.ContainsFunc(test.matchers, func(m string) bool { return strings.Contains(match[1], "{"+m) }) {
						t.Errorf("%s is not limited to the release in\n%s", match[1], query)
					}
				}
				if selectors == 0 || strings.Contains(query, "$job") || strings.Contains(query, "$namespace") {
					t.Errorf("no selector, or an unknown variable, in\n%s", query)
				}
			}
		})
	}
}

// Three releases report under one job, and share a name or a namespace. The brokers of one are gone.
const neighbors = `
rule_files: [0.yaml, 1.yaml, 2.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'kaas_controller{job="pods", namespace="a", pod="kaas-0"}', values: '1x2 stale'}
      - {series: 'kaas_controller{job="pods", namespace="a", pod="kaas-2-0"}', values: '1x20'}
      - {series: 'kaas_controller{job="pods", namespace="b", pod="kaas-0"}', values: '1x20'}
      - {series: 'kaas_storage_stalled{job="pods", namespace="b", pod="kaas-0"}', values: '1x20'}
      - {series: 'kaas_partition_high_watermark{job="pods", namespace="a", pod="kaas-2-0", topic="t", partition="0"}', values: '9x20'}
      - {series: 'kaas_group_offset{job="pods", namespace="a", pod="kaas-2-0", topic="t", partition="0", group="g"}', values: '2x20'}
      - {series: 'leader_election_master_status{job="pods", namespace="a", pod="kaas-operator-5d8f-abcde", name="kaas-operator"}', values: '1x20'}
      - {series: 'leader_election_master_status{job="pods", namespace="a", pod="kaas-2-operator-5d8f-abcde", name="kaas-operator"}', values: '1 stale'}
    promql_expr_test:
      - expr: count by (alertname, kaas_release) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KaasNotMeasured", kaas_release="a/kaas"}', value: 1}
          - {labels: '{alertname="KaasOperatorDown", kaas_release="a/kaas-2"}', value: 1}
          - {labels: '{alertname="KaasStorageStalled", kaas_release="b/kaas"}', value: 1}
      - expr: sum by (kaas_release) (kaas:group_lag:records)
        eval_time: 20m
        exp_samples: [{labels: '{kaas_release="a/kaas-2"}', value: 7}]
`

func TestReleasesAlertOnlyForThemselves(t *testing.T) {
	nightlyWithHelm3(t)
	t.Parallel()
	promtool, dir := findPromtool(t), t.TempDir()
	files, dashboards := map[string][]byte{"test.yaml": []byte(neighbors)}, map[string]bool{}
	for file, release := range map[string][2]string{"0.yaml": {"kaas", "a"}, "1.yaml": {"kaas-2", "a"}, "2.yaml": {"kaas", "b"}} {
		m := renderMonitoring(t, release[0], release[1])
		var names struct{ UID, Title string }
		if err := json.Unmarshal([]byte(m.dashboard), &names); err != nil {
			t.Fatal(err)
		}
		files[file], dashboards[m.file], dashboards[names.UID], dashboards[names.Title] = m.rules, true, true, true
	}
	if len(dashboards) != 9 {
		t.Errorf("the dashboards share a file, a uid or a title: %v", dashboards)
	}
	for file, content := range files {
		if err := os.WriteFile(filepath.Join(dir, file), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if output, err := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}
