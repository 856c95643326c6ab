# A PodMonitor is asked for where nothing could hold it.
# expect no PodMonitor/kaas
# expect StatefulSet/kaas {{ index .spec.template.metadata.annotations "prometheus.io/scrape" }} = true
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "OTEL_TRACES_SAMPLER_ARG" "KAAS_METRIC_EXPORT_INTERVAL" }}{{ .name }}{{ end }}{{ end }}{{ "nothing" }} = nothing
observability: {podMonitor: {enabled: true}}
networkPolicy: {trustedNamespaces: [monitoring]}
