# The Helm test checks each shared volume between two pods.
# expect Job/kaas-test {{ index .metadata.annotations "helm.sh/hook-weight" }} = -1
# expect Job/kaas-test {{ index .metadata.annotations "helm.sh/hook" }} {{ .spec.completionMode }} {{ .spec.parallelism }} {{ .spec.completions }} = test Indexed 2 2
# expect Job/kaas-test {{ range .spec.template.spec.volumes }}{{ .name }}={{ .persistentVolumeClaim.claimName }} {{ end }} = data=kaas-data cluster=kaas-cluster vol-bulk=left-over
# expect Job/kaas-test {{ range .spec.template.spec.containers }}{{ (index .volumeMounts 0).name }} {{ end }} = data cluster vol-bulk
# expect Job/kaas-test {{ (index .spec.template.spec.containers 0).args }} = [check-storage /volume --role $(JOB_COMPLETION_INDEX) --peer $(JOB_UID)]
# expect Job/kaas-test {{ range $kind, $rule := .spec.template.spec.affinity }}{{ $kind }} {{ end }} = nodeAffinity podAntiAffinity
storage:
  className: nfs-csi
  controlPlane: {enabled: true}
  pool:
    - {name: bulk, existingClaim: left-over}
broker:
  replicaCount: 3
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions: [{key: storage, operator: Exists}]
