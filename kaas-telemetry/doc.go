// Package telemetry sets up the OpenTelemetry providers of a program, and exports its metrics and
// traces by OTLP and for Prometheus.
//
// Metrics are always there for Prometheus to scrape, from [Telemetry.Handler]. They are pushed, and
// traces exist at all, only when variables of the process name an endpoint; without one there is
// neither an exporter nor a goroutine. An endpoint that does not answer costs a warning in the log
// from time to time, and nothing waits for it but [Telemetry.Close], for a few seconds.
//
// # Variables
//
// The names and meanings are those of OpenTelemetry's specification, and the exporters know the
// others of it, such as OTEL_EXPORTER_OTLP_HEADERS and OTEL_EXPORTER_OTLP_CERTIFICATE.
//
//   - OTEL_EXPORTER_OTLP_METRICS_ENDPOINT, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: URLs, used as they
//     are.
//   - OTEL_EXPORTER_OTLP_ENDPOINT: the URL of a collector, for what has none of its own.
//   - OTEL_EXPORTER_OTLP_PROTOCOL, and …_METRICS_PROTOCOL and …_TRACES_PROTOCOL: grpc or
//     http/protobuf. Without them the port decides: 4317 is grpc, 4318 is http/protobuf. For other
//     ports, metrics go by http/protobuf and traces by grpc.
//   - KAAS_METRIC_EXPORT_INTERVAL: the time between two pushes of metrics, 30s by default.
//     Without it, OTEL_METRIC_EXPORT_INTERVAL gives that in milliseconds.
//   - OTEL_METRICS_EXPORTER, OTEL_TRACES_EXPORTER: otlp, or none to send nothing of that signal.
//   - OTEL_SDK_DISABLED: true sends nothing at all. The handler for Prometheus still answers.
//   - OTEL_TRACES_SAMPLER: always_on, always_off or traceidratio, or one of these behind
//     parentbased_. The default is parentbased_traceidratio.
//   - OTEL_TRACES_SAMPLER_ARG: the share of traces that a ratio keeps: by default 0.1, or 1 if the
//     sampler is named.
//   - OTEL_SERVICE_NAME, OTEL_SERVICE_VERSION, OTEL_RESOURCE_ATTRIBUTES: what the process is
//     called.
//
// # Concurrency
//
// [New] is called once in a process and [Telemetry.Close] once at its end. Everything else may be
// called concurrently.
package telemetry
