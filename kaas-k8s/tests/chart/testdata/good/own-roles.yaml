# Brokers that may not read their StatefulSet leave the pace of an upgrade to Kubernetes.
# expect StatefulSet/kaas {{ .spec.minReadySeconds }} = 60
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_READINESS_GATE" }}{{ .value }}{{ end }}{{ end }} = false
rbac: {create: false}
broker: {readinessGate: false}
