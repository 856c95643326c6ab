// Package metrics tests what a broker measures, as an exporter of OpenTelemetry's SDK reads it, and
// that docs/reference/metrics.md lists exactly that.
package metrics
