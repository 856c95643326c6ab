# expect StatefulSet/kaas {{ .spec.replicas }} = 0
# expect KafkaCluster/kaas {{ .spec.replicas }} = 0
# expect PersistentVolumeClaim/kaas-data {{ .spec.accessModes }} = [ReadWriteOnce]
broker:
  replicaCount: 0
