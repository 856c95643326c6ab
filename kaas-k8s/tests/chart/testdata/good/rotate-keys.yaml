# The keys are replaced while no broker runs, and without a choice about the remote store.
# expect StatefulSet/kaas {{ .spec.replicas }} = 0
# expect Job/kaas-rotate-keys {{ (index .spec.template.spec.containers 0).args }} = [rotate-keys --data-dir /data --cluster-dir /cluster --remote-storage s3://cold/kaas --override kaas.storage.group.access=true]
storage:
  rotateKeys: true
  controlPlane: {enabled: true}
remoteStorage: {url: "s3://cold/kaas"}
