# Restored volumes are repaired while no broker runs.
# expect StatefulSet/kaas {{ .spec.replicas }} = 0
# expect Job/kaas-repair {{ (index .spec.template.spec.containers 0).args }} = [repair-volumes --data-dir /data --cluster-dir /cluster --log-dirs bulk=/vols/bulk --lost-volume=bulk --override kaas.storage.claim.check=setattr --override kaas.storage.group.access=false]
# expect Job/kaas-repair {{ range .spec.template.spec.volumes }}{{ .persistentVolumeClaim.claimName }} {{ end }} = kaas-data kaas-cluster old
storage:
  repair: true
  lostVolumes: [bulk]
  controlPlane: {enabled: true}
  pool: [{name: bulk, existingClaim: old}]
broker:
  config: {kaas.storage.claim.check: setattr, kaas.storage.group.access: false, log.retention.hours: 1}
