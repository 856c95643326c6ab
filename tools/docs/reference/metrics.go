package main

import (
	"cmp"
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/otlptranslator"
	"go.yaml.in/yaml/v3"
)

const metricsFile = "tools/docs/reference/pages/metrics.yaml"

// instrument is a metric as the code creates it.
type instrument struct {
	Name, Unit, Help string
	Constructor      string // such as Int64Counter
}

// metricSection is an entry of metricsFile, which adds what an instrument does not declare.
type metricSection struct {
	Title, Introduction string
	Metrics             []struct {
		Name, Advice string
		Attributes   []string
	}
}

func writeMetrics(p *page, ofBroker []instrument) {
	instruments := map[string]instrument{}
	for _, i := range slices.Concat(findInstruments(p), ofBroker) {
		instruments[i.Name] = i
	}
	var sections []metricSection
	if err := yaml.Unmarshal([]byte(p.read(metricsFile)), &sections); err != nil {
		p.failf("read %s: %w", metricsFile, err)
	}
	for _, section := range sections {
		p.paragraph("## " + section.Title)
		p.paragraph(section.Introduction)
		var rows [][]string
		for _, m := range section.Metrics {
			i, exists := instruments[m.Name]
			if !exists {
				p.failf("%s has %s twice, or nothing measures it", metricsFile, m.Name)
				continue
			}
			delete(instruments, m.Name)
			name, kind := i.inPrometheus(p)
			meaning := p.describe("metric "+i.Name, withoutAttributes(i.Help, m.Attributes))
			rows = append(rows, []string{code(name) + "<br>" + code(i.Name), kind, codes(m.Attributes, " "), meaning, m.Advice})
		}
		p.table(rows, "Prometheus and OpenTelemetry name", "Type", "Attributes", "Meaning", "What to watch")
	}
	for _, name := range slices.Sorted(maps.Keys(instruments)) {
		p.failf("metric %s is not in %s", name, metricsFile)
	}
}

// withoutAttributes drops a clause such as ", by topic" that only repeats the attributes' column.
func withoutAttributes(help string, attributes []string) string {
	clause := regexp.MustCompile(`(?i), by ` + strings.Join(attributes, `(?:,| and) `) + `\.`)
	return clause.ReplaceAllString(help, ".")
}

func (i instrument) inPrometheus(p *page) (name, kind string) {
	m := otlptranslator.Metric{Name: i.Name, Unit: i.Unit, Type: otlptranslator.MetricTypeGauge}
	switch kind = "gauge"; {
	case strings.HasSuffix(i.Constructor, "Histogram"):
		kind, m.Type = "histogram", otlptranslator.MetricTypeHistogram
	case strings.HasSuffix(i.Constructor, "UpDownCounter"):
		m.Type = otlptranslator.MetricTypeNonMonotonicCounter
	case strings.HasSuffix(i.Constructor, "Counter"):
		kind, m.Type = "counter", otlptranslator.MetricTypeMonotonicCounter
	}
	namer := otlptranslator.NewMetricNamer("", otlptranslator.UnderscoreEscapingWithSuffixes)
	name, err := namer.Build(m)
	if err != nil {
		p.failf("metric %s: %w", i.Name, err)
	}
	return name, kind
}

// findInstruments reads the instruments of the modules that the probe does not run.
func findInstruments(p *page) (found []instrument) {
	var patterns []string
	for _, module := range []string{"kaas-telemetry", "kaas-k8s", "kaas-operator", "kaas-broker/cmd"} {
		patterns = append(patterns, module+"/*.go", module+"/*/*.go", module+"/*/*/*.go")
	}
	for _, file := range p.parse(patterns...) {
		for node := range ast.Preorder(file.File) {
			method, name := callOf(node)
			if !strings.HasPrefix(name, "kaas.") || !strings.HasPrefix(method, "Int64") && !strings.HasPrefix(method, "Float64") {
				continue
			}
			options := map[string]string{}
			for inner := range ast.Preorder(node) {
				option, text := callOf(inner)
				options[option] = cmp.Or(options[option], text)
			}
			found = append(found, instrument{Name: name, Constructor: method, Unit: options["WithUnit"], Help: options["WithDescription"]})
		}
	}
	return found
}

// callOf returns the name of the function that a node calls, and its first argument if that is text.
func callOf(node ast.Node) (function, argument string) {
	call, is := node.(*ast.CallExpr)
	if !is || len(call.Args) == 0 {
		return "", ""
	}
	function = types.ExprString(call.Fun)
	return function[strings.LastIndex(function, ".")+1:], stringOf(call.Args[0])
}
