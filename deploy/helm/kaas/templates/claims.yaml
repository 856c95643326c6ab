{{- $keep := include "kaas.keepClaim" . | fromYaml -}}
{{- range (include "kaas.claims" . | fromYaml).claims }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "kaas.metadata" (list $ .name (merge dict (default dict .annotations) (default dict $.Values.storage.annotations) $keep)) | nindent 2 }}
spec:
  accessModes: [{{ .mode }}]
  {{- with .class }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ .size }}
{{- end }}
