{{- if ne .Values.operator.enabled false }}
# The operator creates the Services, routes and certificates of these listeners.
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata:
  {{- include "kaas.metadata" (list . (include "kaas.fullname" .) dict) | nindent 2 }}
spec:
  replicas: {{ include "kaas.declaredBrokers" . }}
  {{- if include "kaas.autoscaling" . }}
  maxReplicas: {{ include "kaas.maxBrokers" . }}
  {{- end }}
  clusterDomain: {{ .Values.clusterDomain | quote }}
  podSelector:
    {{- include "kaas.selectorLabels" . | nindent 4 }}
  listeners:
    {{- range (include "kaas.listeners" . | fromYaml).listeners }}
    - name: {{ .name | quote }}
      port: {{ .port }}
      type: {{ .type | quote }}
      tls: {{ .tls }}
      {{- if .login }}
      authentication: {{ set (pick .authentication "clientCa") "type" .login | toJson }}
      {{- end }}
      {{- with omit .configuration "maxConnections" "maxConnectionCreationRate" "useServiceDnsDomain" }}
      configuration:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
