# The operator has its own image tag, account and nodes, and mounts no volume.
# helm --api-versions monitoring.coreos.com/v1
# expect Deployment/kaas-operator {{ .spec.replicas }} {{ (index .spec.template.spec.containers 0).image }} = 2 registry.example.com/kaas:next
# expect Deployment/kaas-operator {{ with .spec.template.spec }}{{ .serviceAccountName }} {{ .nodeSelector.pool }} {{ .volumes }}{{ end }} = secrets system <no value>
# expect Deployment/kaas-operator {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_SECRET_PREFIX" }}{{ .value }}{{ end }}{{ end }} = kafka-
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_OPERATOR" }}{{ .value }}{{ end }}{{ end }} = true
# expect RoleBinding/kaas-operator {{ (index .subjects 0).name }} = secrets
# expect no ServiceAccount/secrets
# expect PodMonitor/kaas-operator {{ index .spec.selector.matchLabels "app.kubernetes.io/component" }} {{ (index .spec.podMetricsEndpoints 0).port }} = operator metrics
image:
  repository: registry.example.com/kaas
  digest: sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
operator:
  replicaCount: 2
  secretPrefix: kafka-
  image: {tag: next}
  serviceAccount: {create: false, name: secrets}
  nodeSelector: {pool: system}
observability: {podMonitor: {enabled: true}}
networkPolicy: {trustedNamespaces: [monitoring]}
