# helm --api-versions monitoring.coreos.com/v1
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).ports }}{{ .name }}:{{ .containerPort }} {{ end }} = outside:9094 peers:9099 health:8080
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_PEER_LISTENER" "KAAS_RACK_LABEL" }}{{ .value }} {{ end }}{{ end }} = [$(PEER_POD_IP)]:9099 topology.kubernetes.io/zone
# expect Service/kaas-brokers {{ range .spec.ports }}{{ .port }} {{ end }} = 9094 9099
# expect NetworkPolicy/kaas-brokers {{ range (index .spec.ingress 1).ports }}{{ .port }} {{ end }} = 9099 peers
# expect ClusterRoleBinding/kaas-rack.kafka {{ range .subjects }}{{ .name }}{{ end }} = kaas
# expect StatefulSet/kaas {{ range .spec.template.spec.initContainers }}{{ .name }}:{{ .securityContext.readOnlyRootFilesystem }} {{ end }} = check-release:true first:true second:false
# expect PersistentVolumeClaim/kaas-data {{ range .metadata.annotations }}{{ . }} {{ end }} = Prune=false,Delete=false daily keep true true disabled
# expect PersistentVolumeClaim/kaas-cluster {{ range .metadata.annotations }}{{ . }} {{ end }} = Prune=false,Delete=false hourly keep true true disabled
# expect PersistentVolumeClaim/kaas-vol-bulk {{ range .metadata.annotations }}{{ . }} {{ end }} = Delete=false,Prune=false,Replace=false daily keep true true disabled
# expect PrometheusRule/kaas {{ range (index .spec.groups 1).rules }}{{ if eq .alert "KaasVolumeAlmostFull" }}{{ .expr }} {{ .for }} {{ .labels }}{{ end }}{{ end }} = min by (job, namespace, volume) (kaas_log_dir_usable_bytes{namespace="kafka", pod=~"kaas-[0-9]+"} / kaas_log_dir_total_bytes{namespace="kafka", pod=~"kaas-[0-9]+"}) < 0.25 5m map[kaas_release:kafka/kaas severity:critical team:streaming]
# expect PrometheusRule/kaas {{ range (index .spec.groups 1).rules }}{{ if eq .alert "KaasTransactionHangs" "KaasRecordsRewritten" }}{{ .expr }} {{ .labels }}{{ end }}{{ end }} = kaas_transactions_oldest_age_seconds{namespace="kafka", pod=~"kaas-[0-9]+"} > 2592000 map[kaas_release:kafka/kaas severity:warning team:streaming]
# expect PrometheusRule/kaas {{ range (index .spec.groups 0).rules }}{{ .labels }} {{ end }} = map[kaas_release:kafka/kaas] map[kaas_release:kafka/kaas] map[kaas_release:kafka/kaas]
listeners:
  - {name: outside, port: 9094, type: nodeport}
networkPolicy: {enabled: true}
broker:
  peerPort: 9099
  rack: {topologyKey: topology.kubernetes.io/zone}
  initContainers:
    - {name: first, image: busybox, volumeMounts: [{name: data, mountPath: /data}]}
    - name: second
      image: busybox
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: false, capabilities: {drop: [ALL]}}
storage:
  annotations: {example.com/backup: daily}
  controlPlane: {enabled: true, annotations: {example.com/backup: hourly}}
  pool:
    - {name: bulk, size: 1Gi, annotations: {argocd.argoproj.io/sync-options: "Delete=false,Prune=false,Replace=false"}}
observability:
  alerts:
    enabled: true
    ruleLabels: {team: streaming}
    rules:
      KaasVolumeAlmostFull: {threshold: 0.25, for: 5m, labels: {severity: critical}}
      KaasTransactionHangs: {threshold: 2592000}
      KaasRecordsRewritten: {enabled: false}
