# Only Prometheus reads metrics.
# expect NetworkPolicy/kaas-brokers {{ range .spec.ingress }}{{ (index .ports 0).port }}:{{ range .from }}({{ range .podSelector.matchLabels }} {{ . }}{{ end }} ){{ else }}all{{ end }} {{ end }} = 9092:( ) 9094:( broker kaas kaas ) 8080:( prometheus )
# expect NetworkPolicy/kaas-operator {{ range .spec.ingress }}{{ (index .ports 0).port }}:{{ range .from }}({{ range .podSelector.matchLabels }} {{ . }}{{ end }} ){{ else }}all{{ end }} {{ end }} = 8080:( prometheus )
networkPolicy:
  metricsPeers: [{podSelector: {matchLabels: {app: prometheus}}}]
