# Metrics and traces go where they are wanted, and the Prometheus operator scrapes.
# helm --api-versions monitoring.coreos.com/v1
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT" "KAAS_METRIC_EXPORT_INTERVAL" }}{{ .value }} {{ end }}{{ end }} = http://prometheus.monitoring:9090/api/v1/otlp/v1/metrics 1m
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT" "OTEL_TRACES_SAMPLER_ARG" }}{{ .value }} {{ end }}{{ end }} = http://tempo.monitoring:4317 1
# expect StatefulSet/kaas {{ index .spec.template.metadata.annotations "prometheus.io/scrape" }} {{ index .spec.template.metadata.annotations "prometheus.io/port" }} = false 8080
# expect PodMonitor/kaas {{ .metadata.labels.release }} {{ (index .spec.podMetricsEndpoints 0).port }} = monitoring health
# expect PodMonitor/kaas {{ index .spec.selector.matchLabels "app.kubernetes.io/component" }} = broker
# expect Deployment/kaas-operator {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT" }}{{ .value }}{{ end }}{{ end }} = http://tempo.monitoring:4317
broker:
  podAnnotations: {prometheus.io/scrape: "false"}
observability:
  otlp:
    metrics: {endpoint: "http://prometheus.monitoring:9090/api/v1/otlp/v1/metrics", exportInterval: 1m}
    traces: {endpoint: "http://tempo.monitoring:4317", samplingRatio: 1}
  podMonitor: {enabled: true, labels: {release: monitoring}}
networkPolicy: {trustedNamespaces: [monitoring]}
