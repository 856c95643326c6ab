package metrics

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/otlptranslator"
	"go.opentelemetry.io/otel/sdk/metric"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// listed is a row of docs/reference/metrics.md.
type listed struct{ prometheus, attributes string }

var cell = regexp.MustCompile("`([^`]*)`")

// readTable reads the rows that begin with the name of a metric.
func readTable(t *testing.T) map[string]listed {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(harness.Root(t), "docs", "reference", "metrics.md"))
	if err != nil {
		t.Fatal(err)
	}
	rows := make(map[string]listed)
	for line := range strings.Lines(string(page)) {
		if !strings.HasPrefix(line, "| `kaas_") {
			continue
		}
		cells := strings.Split(line, "|")
		if len(cells) != 7 {
			t.Errorf("row has %d columns, want 5: %s", len(cells)-2, line)
			continue
		}
		names := cell.FindAllStringSubmatch(cells[1], -1)
		prometheus, name := names[0][1], names[len(names)-1][1]
		if _, twice := rows[name]; twice {
			t.Errorf("%s is there twice", name)
		}
		var attributes []string
		for _, found := range cell.FindAllStringSubmatch(cells[3], -1) {
			attributes = append(attributes, found[1])
		}
		slices.Sort(attributes)
		rows[name] = listed{prometheus: prometheus, attributes: strings.Join(attributes, " ")}
	}
	return rows
}

// row is what the table has to say of an instrument. Attributes are known of those that have data.
func row(t *testing.T, i metric.Instrument, points map[string]float64) listed {
	t.Helper()
	kinds := map[metric.InstrumentKind]otlptranslator.MetricType{
		metric.InstrumentKindCounter: otlptranslator.MetricTypeMonotonicCounter, metric.InstrumentKindObservableCounter: otlptranslator.MetricTypeMonotonicCounter,
		metric.InstrumentKindUpDownCounter: otlptranslator.MetricTypeNonMonotonicCounter, metric.InstrumentKindObservableGauge: otlptranslator.MetricTypeGauge,
		metric.InstrumentKindHistogram: otlptranslator.MetricTypeHistogram,
	}
	namer := otlptranslator.NewMetricNamer("", otlptranslator.UnderscoreEscapingWithSuffixes)
	name, err := namer.Build(otlptranslator.Metric{Name: i.Name, Unit: i.Unit, Type: kinds[i.Kind]})
	if err != nil {
		t.Fatal(err)
	}
	keys := make(map[string]bool)
	for attributes := range points {
		for pair := range strings.SplitSeq(attributes, ",") {
			if key, _, is := strings.Cut(pair, "="); is {
				keys[key] = true
			}
		}
	}
	return listed{prometheus: name, attributes: strings.Join(slices.Sorted(maps.Keys(keys)), " ")}
}

// docs/reference/metrics.md lists what a broker measures, and nothing else.
func TestTable(t *testing.T) {
	m := start(t, broker.Options{})
	use(m)
	data, rows := m.collect(), readTable(t)
	for name, instrument := range m.instruments {
		got, there := rows[name]
		want := row(t, instrument, data[name])
		if len(data[name]) == 0 {
			want.attributes = got.attributes
		}
		if !there || got != want {
			t.Errorf("docs/reference/metrics.md: %s has %+v, the broker %+v", name, got, want)
		}
		delete(rows, name)
	}
	for name := range rows {
		if strings.HasPrefix(name, "kaas.kubernetes.") || strings.HasPrefix(name, "kaas.otlp.") {
			continue // of the program around the broker
		}
		t.Errorf("docs/reference/metrics.md lists %s, which no broker measures", name)
	}
}
