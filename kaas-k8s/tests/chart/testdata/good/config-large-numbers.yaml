# Quoted numbers, and those of --set, reach the broker exactly.
# helm --set broker.config.log\.retention\.bytes=9223372036854775807
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_LOG_RETENTION_MS" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = 9223372036854775807
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_LOG_RETENTION_BYTES" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = 9223372036854775807
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_LOG_RETENTION_CHECK_INTERVAL_MS" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = 9007199254740991000
broker:
  retentionCheckIntervalSeconds: 9007199254740991
  config: {log.retention.ms: "9223372036854775807"}
