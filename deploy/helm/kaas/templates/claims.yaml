{{- $keep := include "kaas.keepClaim" . | fromYaml -}}
{{- range (include "kaas.claims" . | fromYaml).claims }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- $metadata := include "kaas.metadata" (list $ .name (merge dict (default dict .annotations) (default dict $.Values.storage.annotations) $keep)) | fromYaml }}
  {{- /* kubectl creates restored claims, and owns their labels. Changing one would be a conflict for Helm. */}}
  {{- set $metadata "labels" (omit $metadata.labels "helm.sh/chart" "app.kubernetes.io/version") | toYaml | nindent 2 }}
spec:
  accessModes: [{{ .mode }}]
  {{- with .class }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .size }}
{{- end }}
