# A cluster with nothing but a default StorageClass.
# expect StatefulSet/kaas {{ .spec.replicas }} {{ .spec.podManagementPolicy }} = 1 Parallel
# expect StatefulSet/kaas {{ .spec.template.spec.affinity }} {{ .spec.template.spec.topologySpreadConstraints }} = <no value> <no value>
# expect PersistentVolumeClaim/kaas-data {{ .spec.accessModes }} {{ .spec.storageClassName }} = [ReadWriteOnce] <no value>
# expect PersistentVolumeClaim/kaas-data {{ index .metadata.annotations "helm.sh/resource-policy" }} = keep
# expect Service/kaas-brokers {{ .spec.clusterIP }} {{ .spec.publishNotReadyAddresses }} = None true
# expect Service/kaas-bootstrap {{ .spec.publishNotReadyAddresses }} = <no value>
# expect PersistentVolumeClaim/kaas-data {{ index .metadata.annotations "kustomize.toolkit.fluxcd.io/prune" }} = disabled
# expect NetworkPolicy/kaas-brokers {{ len .spec.ingress }} {{ index .spec.ingress 0 }} = 2 map[from:[map[podSelector:map[]]] ports:[map[port:9092 protocol:TCP]]]
# expect NetworkPolicy/kaas-operator {{ .spec.ingress }} = <no value>
# expect no Secret/kaas-config
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_HEALTH_REMOTE_ACCESS" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = probes
# expect Deployment/kaas-operator {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_METRICS_ADDR" }}{{ or .value .valueFrom }}{{ end }}{{ end }} = localhost:8080
# expect PodDisruptionBudget/kaas {{ .spec.maxUnavailable }} {{ .spec.unhealthyPodEvictionPolicy }} = 1 AlwaysAllow
# expect StatefulSet/kaas {{ (index .spec.template.spec.readinessGates 0).conditionType }} = kaas.rs/PartitionsReady
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_ADVERTISED_LISTENERS" }}{{ .value }}{{ end }}{{ end }} = PLAIN://$(POD_NAME).kaas-brokers.kafka.svc.cluster.local:9092,PORT_FORWARD://localhost:19092+ordinal
{}
