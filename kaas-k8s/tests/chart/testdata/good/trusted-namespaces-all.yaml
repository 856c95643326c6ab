# A policy that restricts nothing would open a namespace that denies all by default.
# expect no NetworkPolicy/kaas-brokers
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_HEALTH_REMOTE_ACCESS" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = metrics
networkPolicy: {trustedNamespaces: ["*"]}
