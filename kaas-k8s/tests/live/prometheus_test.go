package live

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/kaas-rs/kaas/kaas-k8s/tests/internal/testtier"
)

const prometheusAddress = "127.0.0.1:9090"

// prometheusConfig scrapes every annotated pod, as most installations do.
const prometheusConfig = `
global: {scrape_interval: 2s, evaluation_interval: 2s}
rule_files: [%q, %q]
scrape_configs:
  - job_name: pods
    kubernetes_sd_configs: [{role: pod, kubeconfig_file: %q, namespaces: {names: [%s, %s]}}]
    relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true"}
      - {source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port], separator: ":", target_label: __address__}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
`

// TestPrometheus gives one Prometheus the rules of two releases with the same name. One has
// PodMonitors, and the other only annotations.
func TestPrometheus(t *testing.T) {
	testtier.Nightly(t)
	prometheus := needAddon(t, "prometheus")
	a, b := newNamespace(t, "monitored"), newNamespace(t, "annotated")
	ofA, ofB := a.installMonitored("observability.podMonitor.enabled=true"), b.installMonitored()
	a.startPrometheus(prometheus, fmt.Sprintf(prometheusConfig, ofA.rules, ofB.rules, os.Getenv("KUBECONFIG"), a.name, b.name)+ofA.jobs)

	const firing = `count by (alertname, kaas_release) (ALERTS{alertstate="firing", alertname=~"Kaas(NotMeasured|OperatorDown)"})`
	expect := func(query string, want ...string) {
		t.Helper()
		a.eventually(fmt.Sprintf("%s gives %q", query, want), func() bool {
			got, err := queryPrometheus(query)
			return err == nil && slices.Equal(got, want)
		})
	}
	controllers := func(n *namespace) string {
		queries := n.dashboardQueries()
		return queries[slices.IndexFunc(queries, func(q panelQuery) bool { return q.panel == "Controllers" })].Expr
	}
	expect(controllers(a), "map[] 1")
	expect(controllers(b), "map[] 1")
	expect("sum(leader_election_master_status)", "map[] 3") // both jobs scrape the first operator
	expect(firing)

	a.kubectl("scale", "statefulset/kaas", "--replicas=0")
	b.kubectl("scale", "deployment/kaas-operator", "--replicas=0")
	expect(firing, "map[alertname:KaasNotMeasured kaas_release:monitored/kaas] 1", "map[alertname:KaasOperatorDown kaas_release:annotated/kaas] 1")
	expect(controllers(a))
	expect(controllers(b), "map[] 1")
	var rules struct {
		Groups []struct {
			Rules []struct{ Name, Health string }
		}
	}
	if err := askPrometheus("rules", &rules); err != nil || len(rules.Groups) != 4 {
		t.Fatalf("%d groups of rules: %v", len(rules.Groups), err)
	}
	for _, group := range rules.Groups {
		for _, rule := range group.Rules {
			if rule.Health != "ok" {
				t.Errorf("the health of the rule %s is %s", rule.Name, rule.Health)
			}
		}
	}
}

func (n *namespace) startPrometheus(prometheus, config string) {
	n.t.Helper()
	n.runAddon(prometheus, "--config.file", n.tempFile([]byte(config)), "--storage.tsdb.path", n.t.TempDir(), "--web.listen-address", prometheusAddress)
}

// monitored is what the Prometheus operator would make of a release.
type monitored struct {
	rules string // a file
	jobs  string // items of scrape_configs
}

func (n *namespace) installMonitored(values ...string) (m monitored) {
	n.t.Helper()
	values = append(values, trustAll, "observability.alerts.enabled=true", "observability.dashboard.enabled=true",
		"observability.alerts.rules.KaasNotMeasured.for=4s", "observability.alerts.rules.KaasOperatorDown.for=4s")
	n.install(values...)
	manifests, err := n.run("", "helm", "template", "kaas", os.Getenv("KAAS_LIVE_CHART"), "--namespace", n.name,
		"--api-versions", "monitoring.coreos.com/v1", "--set", strings.Join(values, ","))
	if err != nil {
		n.t.Fatal(err)
	}
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		var o struct {
			Kind     string
			Metadata struct{ Name string }
			Spec     json.RawMessage
		}
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			n.t.Fatal(err)
		}
		switch o.Kind {
		case "PrometheusRule":
			m.rules = n.tempFile(o.Spec)
		case "PodMonitor":
			m.jobs += "  - " + n.scrapeJob(o.Metadata.Name, o.Spec) + "\n"
		}
	}
	return m
}

// scrapeJob translates the spec of a PodMonitor.
func (n *namespace) scrapeJob(name string, spec []byte) string {
	n.t.Helper()
	var monitor struct {
		Selector            struct{ MatchLabels map[string]string }
		PodMetricsEndpoints []struct {
			Port        string
			Relabelings []json.RawMessage
		}
	}
	if err := json.Unmarshal(spec, &monitor); err != nil {
		n.t.Fatal(err)
	}
	endpoint := monitor.PodMetricsEndpoints[0]
	steps := []string{
		"{action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: " + endpoint.Port + "}",
		"{source_labels: [__meta_kubernetes_namespace], target_label: namespace}",
	}
	for label, value := range monitor.Selector.MatchLabels {
		steps = append(steps, fmt.Sprintf("{action: keep, source_labels: [__meta_kubernetes_pod_label_%s], regex: %q}",
			regexp.MustCompile(`\W`).ReplaceAllString(label, "_"), value))
	}
	for _, step := range endpoint.Relabelings {
		steps = append(steps, strings.NewReplacer("sourceLabels", "source_labels", "targetLabel", "target_label").Replace(string(step)))
	}
	return fmt.Sprintf("{job_name: %s, kubernetes_sd_configs: [{role: pod, kubeconfig_file: %q, namespaces: {names: [%s]}}], relabel_configs: [%s]}",
		name, os.Getenv("KUBECONFIG"), n.name, strings.Join(steps, ", "))
}

// queryPrometheus returns the labels and the value of each series, sorted.
func queryPrometheus(query string) (series []string, _ error) {
	var data struct {
		Result []struct {
			Metric map[string]string
			Value  [2]any
		}
	}
	err := askPrometheus("query?query="+url.QueryEscape(query), &data)
	for _, result := range data.Result {
		series = append(series, fmt.Sprint(result.Metric, " ", result.Value[1]))
	}
	slices.Sort(series)
	return series, err
}

func askPrometheus(path string, data any) error {
	response, err := http.Get("http://" + prometheusAddress + "/api/v1/" + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body := struct {
		Error string
		Data  any
	}{Data: data}
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil || body.Error == "" {
		return err
	}
	return fmt.Errorf("%s: %s", response.Status, body.Error)
}
