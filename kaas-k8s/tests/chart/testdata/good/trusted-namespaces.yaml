# Named namespaces reach the listener without authentication, and the metrics.
# expect NetworkPolicy/kaas-brokers {{ range .spec.ingress }}{{ $port := (index .ports 0).port }}{{ range .from }}{{ range .namespaceSelector.matchExpressions }}{{ $port }}:{{ .values }} {{ end }}{{ end }}{{ end }} = 9092:[shop] 8080:[shop]
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_HEALTH_REMOTE_ACCESS" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = metrics
networkPolicy: {trustedNamespaces: [shop]}
