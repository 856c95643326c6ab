# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_ADDRESS_SETTLE_MS" }}{{ .value }}{{ end }}{{ end }} = 0
broker:
  config: {kaas.address.settle.ms: 0}
  extraEnv: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
