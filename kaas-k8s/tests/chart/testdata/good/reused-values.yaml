# `helm upgrade --reuse-values` leaves out the values that the installed chart did not have.
# helm --api-versions monitoring.coreos.com/v1
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).ports }}{{ .containerPort }} {{ end }} = 9092 9094 8080
# expect StatefulSet/kaas {{ index .metadata.annotations "kaas.rs/min-ready-seconds" }} {{ .spec.minReadySeconds }} = 60 <no value>
# expect no ClusterRole/kaas-rack.kafka
broker: {peerPort: null, rack: null, initContainers: null}
storage: {annotations: null, controlPlane: {enabled: true, annotations: null}}
autoscaling: null
backup: null
internalServices: null
observability:
  alerts: {enabled: true, ruleLabels: null, rules: null}
operator: {clusterCa: null, clientsCa: null}
users: null
jobs: null
test: {podLabels: null, podAnnotations: null}
