# Three brokers on a volume of one node, as on kind.
# expect StatefulSet/kaas {{ .spec.replicas }} = 3
# expect StatefulSet/kaas {{ (index .spec.template.spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution 0).topologyKey }} = kubernetes.io/hostname
# expect StatefulSet/kaas {{ .spec.template.spec.topologySpreadConstraints }} = <no value>
# expect PersistentVolumeClaim/kaas-data {{ .spec.accessModes }} = [ReadWriteOnce]
# expect no Job/kaas-test
storage:
  accessMode: ReadWriteOnce
broker:
  replicaCount: 3
