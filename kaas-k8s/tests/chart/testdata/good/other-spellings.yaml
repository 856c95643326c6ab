# Keys of other Kafka versions, and spellings that give a broker's variable.
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .value "77" }}{{ .name }} {{ end }}{{ end }} = KAAS_LOG_RETENTION_HOURS KAAS_STORAGE_MIN_FREE_PERCENT
broker:
  config:
    log-retention-hours: 77
    storage.min.free.percent: 77
    default.replication.factor: 3
    compression.zstd.level: 3
    group.share.enable: false
    config.providers: env
    config.providers.env.param.allowlist.pattern: MY_.*
    listener.name.authed.scram-sha-512.connections.max.reauth.ms: 1000
    listener.name.port-forward.max.connections: 5
