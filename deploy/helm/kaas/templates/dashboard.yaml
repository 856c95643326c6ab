{{- with .Values.observability.dashboard }}
{{- if .enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kaas.fullname" $ }}-dashboard
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- merge (deepCopy .labels) (include "kaas.labels" $ | fromYaml) | toYaml | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  # Grafana's sidecar writes the keys of all ConfigMaps into one folder.
  {{ printf "%s.%s.json" (include "kaas.fullname" $) $.Release.Namespace | quote }}: |
    {{- include "kaas.dashboard" $ | nindent 4 }}
{{- end }}
{{- end }}
