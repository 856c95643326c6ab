# Without Secrets, a scrub and a retention, on a volume of one node.
# expect CronJob/kaas-backup {{ .spec.jobTemplate.spec.template.spec.affinity.podAntiAffinity }} = <no value>
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ (index .containers 0).args }}{{ end }} = [backups create --host kaas.kafka --bootstrap-server kaas-bootstrap:9092 --time-limit 1000000s --include /kubernetes/resources.json -- /tmp/programs/kaas-operator export /kubernetes/resources.json --skip-secrets]
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range .affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution }}{{ .topologyKey }}{{ end }}{{ end }} = kubernetes.io/hostname
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ .serviceAccountName }}{{ end }} = mine
# expect Role/kaas-backup {{ len .rules }} = 1
# expect no ServiceAccount/mine
backup:
  schedule: "@daily"
  existingSecret: restic
  exportSecrets: false
  scrub: {percent: 0}
  keep: {daily: 0, weekly: 0}
  timeoutSeconds: 1000000
  serviceAccount: {create: false, name: mine}
