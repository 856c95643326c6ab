# The only format level.
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_FORMAT_LEVEL" }}{{ .value }}{{ end }}{{ end }} = 5
broker: {formatLevel: 5}
