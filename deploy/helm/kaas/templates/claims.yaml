{{- $keep := include "kaas.keepClaim" . | fromYaml -}}
{{- range (include "kaas.claims" . | fromYaml).claims }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- $omitsClass := eq (include "kaas.omitsClass" (list $ .)) "true" }}
  {{- $record := dict "kaas.rs/class-omitted" (toString $omitsClass) "kaas.rs/recorded" "true" }}
  {{- $metadata := include "kaas.metadata" (list $ .name (merge $record (default dict .annotations) (default dict $.Values.storage.annotations) $keep)) | fromYaml }}
  {{- /* kubectl creates restored claims, and owns their labels. Changing one would be a conflict for Helm. */}}
  {{- set $metadata "labels" (omit $metadata.labels "helm.sh/chart" "app.kubernetes.io/version") | toYaml | nindent 2 }}
spec:
  accessModes: [{{ .mode }}]
  {{- if not $omitsClass }}
  storageClassName: {{ .class }}
  {{- end }}
  resources:
    requests:
      storage: {{ include "kaas.requestedSize" (list $ .) | quote }}
{{- end }}
