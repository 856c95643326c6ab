# Without Secrets, a scrub and a retention, on a volume of one node.
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range .initContainers }}{{ .name }} {{ end }}{{ (index .containers 0).name }}{{ end }} = unlock snapshot verify export backup finish
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 1).args }} = [snapshots create backup --replace --keep 1000000s --bootstrap-server kaas-bootstrap:9092]
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 2).args }} = [snapshots verify /data/.kaas-snapshots/backup]
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 3).args }} = [export /kubernetes/resources.json --skip-secrets]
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
