package telemetry_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"
)

// variables reads NAME=VALUE pairs that are separated by semicolons.
func variables(text string) map[string]string {
	all := map[string]string{}
	for pair := range strings.SplitSeq(text, ";") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			all[name] = value
		}
	}
	return all
}

func TestStandardVariables(t *testing.T) {
	const all = "OTEL_TRACES_SAMPLER_ARG=1;"
	for text, want := range map[string]struct{ metrics, traces, warning bool }{
		all:                                    {true, true, false},
		all + "OTEL_SDK_DISABLED=true":         {false, false, false},
		all + "OTEL_SDK_DISABLED=TRUE ":        {false, false, false},
		all + "OTEL_SDK_DISABLED=false":        {true, true, false},
		all + "OTEL_SDK_DISABLED=1":            {true, true, true},
		all + "OTEL_METRICS_EXPORTER=none":     {false, true, false},
		all + "OTEL_TRACES_EXPORTER=None":      {true, false, false},
		all + "OTEL_TRACES_EXPORTER=zipkin":    {true, false, true},
		all + "OTEL_LOGS_EXPORTER=none":        {true, true, false},
		all + "OTEL_TRACES_SAMPLER=xray":       {true, true, true},
		all + "OTEL_TRACES_SAMPLER=always_off": {true, false, false},

		all + "OTEL_METRICS_EXPORTER=prometheus":           {false, true, false},
		all + "OTEL_METRICS_EXPORTER=prometheus, otlp":     {true, true, false},
		all + "OTEL_TRACES_SAMPLER=parentbased_always_off": {true, false, false},

		"OTEL_TRACES_SAMPLER=traceidratio":                                       {true, true, false},
		"OTEL_TRACES_SAMPLER=always_on;OTEL_TRACES_SAMPLER_ARG=0":                {true, true, false},
		"OTEL_TRACES_SAMPLER=parentbased_always_on;OTEL_TRACES_SAMPLER_ARG=x":    {true, true, false},
		"OTEL_TRACES_SAMPLER=parentbased_traceidratio;OTEL_TRACES_SAMPLER_ARG=0": {true, false, false},
		"OTEL_SDK_DISABLED=true;OTEL_EXPORTER_OTLP_PROTOCOL=http/json":           {false, false, false},
	} {
		t.Run(text, func(t *testing.T) {
			var metrics, traces atomic.Bool
			collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				map[string]*atomic.Bool{"/v1/metrics": &metrics, "/v1/traces": &traces}[r.URL.Path].Store(true)
			}))
			defer collector.Close()
			var log strings.Builder
			made := open(t, zerolog.New(&log), variables("OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf;OTEL_EXPORTER_OTLP_ENDPOINT="+collector.URL+";"+text))
			count(t, made)
			if provider := made.TracerProvider(); provider != nil {
				_, span := provider.Tracer("test").Start(t.Context(), "Produce")
				span.End()
			}
			mention(t, scrape(t, made), "test_records")
			if err := made.Close(); err != nil {
				t.Error(err)
			}
			if metrics.Load() != want.metrics || traces.Load() != want.traces || log.Len() > 0 != want.warning {
				t.Errorf("metrics %t, traces %t, log %q; want %+v", metrics.Load(), traces.Load(), &log, want)
			}
		})
	}
}

func TestExporterWithoutEndpoint(t *testing.T) {
	var log strings.Builder
	made := open(t, zerolog.New(&log), variables("OTEL_TRACES_EXPORTER=otlp"))
	if err := made.Close(); err != nil {
		t.Error(err)
	}
	mention(t, log.String(), "OTEL_TRACES_EXPORTER", "set OTEL_EXPORTER_OTLP_ENDPOINT too")
}

func TestStandardInterval(t *testing.T) {
	collector := startMetricCollector(t)
	made := open(t, zerolog.Nop(), variables("OTEL_METRIC_EXPORT_INTERVAL=5;OTEL_EXPORTER_OTLP_METRICS_ENDPOINT="+collector.url))
	for range 30 { // a quarter of an hour at the default interval
		<-collector.pushes
	}
	if err := made.Close(); err != nil {
		t.Error(err)
	}
}
