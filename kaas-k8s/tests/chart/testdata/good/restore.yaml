# A backup is restored while no broker and no backup runs.
# expect StatefulSet/kaas {{ .spec.replicas }} = 0
# expect CronJob/kaas-backup {{ .spec.suspend }} = true
# expect no Job/kaas-repair
# expect Job/kaas-restore {{ range .spec.template.spec.initContainers }}{{ .name }} {{ end }}{{ .spec.template.spec.serviceAccountName }} = check-release programs download-data download-cluster download-vol-bulk kaas-backup
# expect Job/kaas-restore {{ with index .spec.template.spec.initContainers 2 }}{{ .command }} {{ .args }}{{ end }} = [/tmp/programs/kaas backups restic --] [restore latest:/data/.kaas-snapshots/backup --target /data/.kaas-snapshots/backup --host kaas.kafka]
# expect Job/kaas-restore {{ (index .spec.template.spec.containers 0).args }} = [snapshots restore /data/.kaas-snapshots/backup /cluster/.kaas-snapshots/backup /vols/bulk/.kaas-snapshots/backup --allow-damage --data-dir /data --cluster-dir /cluster --log-dirs bulk=/vols/bulk --remote-storage s3://cold/kaas --recover-remote --override kaas.storage.group.access=true]
backup:
  schedule: "0 2 * * *"
  existingSecret: restic
  restore: latest
  restoreFlags: [--allow-damage]
  extraVolumes: &ca [{name: ca, configMap: {name: ca}}]
  extraVolumeMounts: &mount [{name: ca, mountPath: /ca}]
broker: {extraVolumes: *ca, extraVolumeMounts: *mount}
remoteStorage: {url: "s3://cold/kaas", existingSecret: s3, onRepair: recover}
storage:
  controlPlane: {enabled: true}
  pool: [{name: bulk, size: 1Gi}]
