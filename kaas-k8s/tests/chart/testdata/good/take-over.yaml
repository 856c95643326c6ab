# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_TAKE_OVER_FROM" }}{{ .value }}{{ end }}{{ end }} = old/kaas
storage: {takeOverFrom: old/kaas}
