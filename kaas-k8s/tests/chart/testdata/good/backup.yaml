# A backup covers every volume.
# helm --api-versions monitoring.coreos.com/v1
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ (index .containers 0).args }}{{ end }} = [backups create --host kaas.kafka --data-dir /cluster --bootstrap-server kaas-bootstrap:9093 --command-config /client/apps.properties --time-limit 86400s --share 10% --rate 50MB --keep-daily 7 --keep-weekly 4 --include /kubernetes/resources.json -- /tmp/programs/kaas-operator export /kubernetes/resources.json]
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range .initContainers }}{{ .command }}{{ end }} {{ range .containers }}{{ .command }}{{ end }}{{ end }} = [/kaas-operator copy-programs /tmp/programs] [/tmp/programs/kaas]
# expect ConfigMap/kaas-backup {{ range $key, $_ := .data }}{{ $key }};{{ end }} = adopt;adopt-force;
# expect CronJob/kaas-backup {{ .spec.schedule }} {{ .spec.concurrencyPolicy }} {{ .spec.suspend }} = 0 2 * * * Forbid <no value>
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ .serviceAccountName }} {{ .automountServiceAccountToken }} {{ .affinity.podAffinity }}{{ end }} = kaas-backup false <no value>
# expect CronJob/kaas-backup {{ range .spec.jobTemplate.spec.template.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution }}{{ .podAffinityTerm.topologyKey }} {{ index .podAffinityTerm.labelSelector.matchLabels "app.kubernetes.io/name" }}{{ end }} = kubernetes.io/hostname kaas
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range .volumes }}{{ .name }} {{ end }}{{ end }} = data cluster vol-bulk resources token client certificate restic-tmp
# expect Role/kaas-backup {{ range .rules }}{{ .resources }}{{ .verbs }} {{ end }} = [kafkausers kafkatopics kafkamirrors][list] [secrets][list]
# expect PrometheusRule/kaas {{ range (index .spec.groups 1).rules }}{{ if eq .alert "KaasBackupOld" }}{{ printf "%.90s" .expr }}{{ end }}{{ end }} = (max by (job, namespace) (kaas_controller{namespace="kafka", pod=~"kaas-[0-9]+"}) unless o
backup: {schedule: "0 2 * * *", existingSecret: restic}
observability: {alerts: {enabled: true}}
storage:
  className: nfs
  controlPlane: {enabled: true}
  pool: [{name: bulk, size: 1Gi}]
listeners:
  - {name: plain, port: 9092}
  - {name: apps, port: 9093, tls: true, authentication: {type: scram-sha-512}}
