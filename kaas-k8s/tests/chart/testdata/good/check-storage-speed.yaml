# The Helm test can measure a shared volume.
# expect Job/kaas-test {{ (index .spec.template.spec.containers 0).args }} = [check-storage /volume --role $(JOB_COMPLETION_INDEX) --peer $(JOB_UID) --speed --json]
storage:
  className: nfs-csi
broker:
  replicaCount: 3
test:
  speed: true
  json: true
