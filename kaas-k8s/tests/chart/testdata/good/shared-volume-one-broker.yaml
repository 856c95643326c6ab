# A claim's mode cannot change, so one broker on a named class must be able to become three.
# expect StatefulSet/kaas {{ .spec.replicas }} = 1
# expect PersistentVolumeClaim/kaas-data {{ .spec.accessModes }} = [ReadWriteMany]
# expect no Job/kaas-test
storage:
  className: nfs-csi
