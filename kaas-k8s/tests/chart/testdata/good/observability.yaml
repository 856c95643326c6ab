# A cluster with the Prometheus operator and Grafana's sidecar.
# helm --api-versions monitoring.coreos.com/v1
# expect PrometheusRule/kaas {{ .metadata.labels.release }} {{ index .metadata.labels "app.kubernetes.io/instance" }} = monitoring kaas
# expect PrometheusRule/kaas {{ range .spec.groups }}{{ .name }} {{ end }} = kaas.recordings kaas.alerts
# expect ConfigMap/kaas-dashboard {{ .metadata.labels.grafana_dashboard }} {{ range $name, $_ := .data }}{{ $name }}{{ end }} = 1 kaas.kafka.json
observability:
  alerts: {enabled: true, labels: {release: monitoring}}
  dashboard: {enabled: true}
