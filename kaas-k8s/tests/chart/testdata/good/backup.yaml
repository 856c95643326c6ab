# A backup covers every volume, and only its export can ask Kubernetes.
# helm --api-versions monitoring.coreos.com/v1
# expect CronJob/kaas-backup {{ .spec.schedule }} {{ .spec.concurrencyPolicy }} {{ .spec.suspend }} = 0 2 * * * Forbid <no value>
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range .initContainers }}{{ .name }} {{ end }}{{ (index .containers 0).name }}{{ end }} = unlock snapshot verify export backup finish unlock-again forget
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 1).args }} = [snapshots create backup --replace --keep 86400s --data-dir /cluster --bootstrap-server kaas-bootstrap:9093 --command-config /client/apps.properties]
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 2).args }} = [snapshots verify /data/.kaas-snapshots/backup /cluster/.kaas-snapshots/backup /vols/bulk/.kaas-snapshots/backup --records --share 10% --rate 50MB]
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 3).args }} = [export /kubernetes/resources.json]
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 4).args }} = [backup --ignore-inode --host kaas.kafka --group-by host /data/.kaas-snapshots/backup /cluster/.kaas-snapshots/backup /vols/bulk/.kaas-snapshots/backup /kubernetes/resources.json]
# expect CronJob/kaas-backup {{ (index .spec.jobTemplate.spec.template.spec.initContainers 5).args }} = [snapshots delete backup --backed-up --data-dir /cluster --bootstrap-server kaas-bootstrap:9093 --command-config /client/apps.properties]
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ (index .containers 0).args }}{{ end }} = [forget --prune --host kaas.kafka --group-by host --keep-daily 7 --keep-weekly 4]
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ .serviceAccountName }} {{ .automountServiceAccountToken }} {{ .affinity }}{{ end }} = kaas-backup false <no value>
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range $c := .initContainers }}{{ range .volumeMounts }}{{ if eq .name "token" }}{{ $c.name }} {{ end }}{{ end }}{{ end }}{{ end }} = export
# expect CronJob/kaas-backup {{ with .spec.jobTemplate.spec.template.spec }}{{ range (index .initContainers 4).volumeMounts }}{{ if not .readOnly }}{{ .name }} {{ end }}{{ end }}{{ end }} = restic-tmp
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
