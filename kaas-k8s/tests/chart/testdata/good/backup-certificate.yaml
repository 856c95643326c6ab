# No listener takes passwords, and ACLs close the open one. With --reuse-values, the defaults are missing.
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ (index .containers 0).args }}{{ end }} = [backups create --host kaas.kafka --bootstrap-server kaas-bootstrap:9093 --command-config /client/client.properties --time-limit 86400s --share 10% --rate 50MB --keep-daily 7 --keep-weekly 4 --include /kubernetes/resources.json -- /tmp/programs/kaas-operator export /kubernetes/resources.json]
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range .volumes }}{{ with .secret }}{{ .secretName }}{{ end }}{{ end }}{{ end }} = kaas-backup-login
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ with index .containers 0 }}{{ .name }} {{ .image }}{{ end }}{{ end }} = backup docker.io/restic/restic:0.19.1
backup:
  schedule: "0 2 * * *"
  existingSecret: restic
  exportSecrets: null
  scrub: null
  keep: null
  timeoutSeconds: null
  image: null
  resources: null
  serviceAccount: null
authorization: {type: simple}
listeners:
  - {name: plain, port: 9092}
  - {name: certs, port: 9093, tls: true, authentication: {type: tls}}
