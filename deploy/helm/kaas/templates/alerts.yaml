{{- with .Values.observability.alerts }}
{{- if and .enabled ($.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "kaas.fullname" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- merge (deepCopy .labels) (include "kaas.labels" $ | fromYaml) | toYaml | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "kaas.rules" $ | nindent 2 }}
{{- end }}
{{- end }}
