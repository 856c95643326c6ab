{{- with .Values.observability.podMonitor }}
{{- if and .enabled ($.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") }}
{{- $monitors := list (dict "name" "kaas.fullname" "selector" "kaas.selectorLabels" "port" "health") }}
{{- if ne $.Values.operator.enabled false }}
{{- $monitors = append $monitors (dict "name" "kaas.operatorName" "selector" "kaas.operatorSelectorLabels" "port" "metrics") }}
{{- end }}
{{- if ($.Values.canary).enabled }}
{{- $monitors = append $monitors (dict "name" "kaas.canaryName" "selector" "kaas.canarySelectorLabels" "port" "metrics") }}
{{- end }}
{{- $labels := .labels }}
{{- range $monitors }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include .name $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- merge (deepCopy $labels) (include "kaas.labels" $ | fromYaml) | toYaml | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    matchLabels:
      {{- include .selector $ | nindent 6 }}
  podMetricsEndpoints:
    - port: {{ .port }}
      path: /metrics
      relabelings:
        # A broker keeps its name when its pod gets another address.
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
        # The rules and the dashboard select this job.
        - targetLabel: job
          replacement: {{ $.Release.Namespace }}/{{ include .name $ }}
{{- end }}
{{- end }}
{{- end }}
