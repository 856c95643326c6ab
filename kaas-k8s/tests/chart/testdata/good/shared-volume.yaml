# Three brokers on a volume that all nodes can mount, spread over them.
# expect StatefulSet/kaas {{ .spec.replicas }} = 3
# expect StatefulSet/kaas {{ range .spec.template.spec.topologySpreadConstraints }}{{ .topologyKey }} {{ end }} = kubernetes.io/hostname
# expect StatefulSet/kaas {{ range .spec.template.spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution }}{{ .podAffinityTerm.topologyKey }} {{ end }} = kubernetes.io/hostname topology.kubernetes.io/zone
# expect PersistentVolumeClaim/kaas-data {{ .spec.accessModes }} {{ .spec.storageClassName }} = [ReadWriteMany] nfs-csi
storage:
  className: nfs-csi
broker:
  replicaCount: 3
