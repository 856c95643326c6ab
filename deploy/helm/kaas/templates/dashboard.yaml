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
  kaas.json: |
    {{- $.Files.Get "dashboards/kaas.json" | nindent 4 }}
{{- end }}
{{- end }}
