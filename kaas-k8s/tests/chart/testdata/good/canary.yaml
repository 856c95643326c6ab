# The canary authenticates, and has a scrape job, alerts and a NetworkPolicy of its own.
# helm --api-versions monitoring.coreos.com/v1
# expect Deployment/kaas-canary {{range .spec.template.spec.containers}}{{.args}}{{end}} = [drill --forever --metrics-addr :8080 --bootstrap-server kaas-bootstrap:9092 --command-config /kaas-canary-login/client.properties]
# expect Deployment/kaas-canary {{range .spec.template.spec.volumes}}{{.name}} {{end}} = certificate client login
# expect PodMonitor/kaas-canary {{index .spec.selector.matchLabels "app.kubernetes.io/component"}} = canary
# expect NetworkPolicy/kaas-canary {{range .spec.ingress}}{{range .ports}}{{.port}}{{end}}{{end}} = 8080
# expect PrometheusRule/kaas {{range .spec.groups}}{{range .rules}}{{if eq (print .alert) "KaasCanaryStalled"}}{{.expr}}{{end}}{{end}}{{end}} = max by (job, namespace, volume, operation) (kaas_drill_stall_seconds{job="kafka/kaas-canary"}) > 30
canary: {enabled: true}
listeners:
  - {name: tls, port: 9092, type: internal, tls: true, authentication: {type: scram-sha-512}}
networkPolicy:
  metricsPeers: [{namespaceSelector: {matchLabels: {team: monitoring}}}]
observability:
  podMonitor: {enabled: true}
  alerts:
    enabled: true
    rules: {KaasCanaryStalled: {threshold: 30}}
