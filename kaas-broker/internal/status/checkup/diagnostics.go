package checkup

import (
	"context"
	"encoding/json"
	"net/http"
	"runtime/pprof"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
)

// maxText bounds the metrics, and the goroutines.
const maxText = 16 << 20

func (c *Collector) diagnostics(ctx context.Context) *adminapi.Diagnostics {
	d := &adminapi.Diagnostics{Single: c.Config.Mode != config.ModeCluster, ListenerSettings: c.listenerSettings()}
	d.Health, _ = json.Marshal(c.Report()) // strings, numbers and times always encode
	if history := c.Cluster.Heartbeats(); history != nil {
		d.Heartbeats, _ = json.Marshal(history)
	}
	keep := func(what, text, secretPrefix string) string {
		var kept strings.Builder
		for line := range strings.Lines(text) {
			if kept.Len()+len(line) > maxText {
				d.Missing = append(d.Missing, "the "+what+" after the first 16 MiB")
				break
			}
			if !strings.HasPrefix(line, secretPrefix) {
				kept.WriteString(line)
			}
		}
		return kept.String()
	}
	// Format 1 has no arguments of functions, which could be bytes of a key or a record. Labels would
	// be those of a program that embeds the broker.
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1) // a Builder does not fail
	d.Goroutines = keep("goroutines", stacks.String(), "# labels:")
	// target_info repeats OTEL_RESOURCE_ATTRIBUTES from the environment.
	if d.Metrics = keep("metrics", c.scrape(ctx), "target_info{"); d.Metrics == "" {
		d.Missing = append(d.Missing, "the metrics, because the broker has returned none")
	}
	return d
}

func (c *Collector) listenerSettings() map[string]*string {
	var scopes []string
	for _, l := range c.Config.Listeners {
		if scopes = append(scopes, l.Name); l.SASL != nil {
			for _, mechanism := range l.SASL.Mechanisms {
				scopes = append(scopes, l.Name+"."+mechanism)
			}
		}
	}
	settings, values := map[string]*string{}, c.Values()
	for _, key := range config.Keys() {
		for _, scope := range scopes {
			name := "listener.name." + strings.ToLower(scope) + "." + key.Name
			if value, set := values.Lookup(name); set && key.Served && !key.Sensitive() {
				settings[name] = new(value.Text())
			} else if set {
				settings[name] = nil
			}
		}
	}
	return settings
}

// scrape returns the text of /metrics, which is empty after a failure.
func (c *Collector) scrape(ctx context.Context) string {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "/metrics", nil)
	if err != nil || c.Metrics == nil {
		return ""
	}
	defer c.Scraped.Store(c.Scraped.Load()) // a report is no monitoring
	response := &recorder{header: http.Header{}}
	if c.Metrics.ServeHTTP(response, request); response.failed {
		return ""
	}
	return response.String()
}

// recorder is an http.ResponseWriter in memory.
type recorder struct {
	strings.Builder

	header http.Header
	failed bool
}

func (r *recorder) Header() http.Header { return r.header }

func (r *recorder) WriteHeader(status int) { r.failed = status != http.StatusOK }
