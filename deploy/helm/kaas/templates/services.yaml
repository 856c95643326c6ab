{{- $name := include "kaas.fullname" . -}}
{{- $listeners := (include "kaas.listeners" . | fromYaml).listeners -}}
{{- $families := dict -}}
{{- range $field, $value := .Values.internalServices }}{{ if $value }}{{ $_ := set $families $field $value }}{{ end }}{{ end -}}
# Where clients begin.
apiVersion: v1
kind: Service
metadata:
  {{- include "kaas.metadata" (list . (printf "%s-bootstrap" $name) dict) | nindent 2 }}
spec:
  type: ClusterIP
  {{- with $families }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "kaas.selectorLabels" . | nindent 4 }}
  ports:
    {{- range $listeners }}
    - name: tcp-{{ .name }}
      port: {{ .port }}
      targetPort: {{ .name }}
    {{- end }}
---
# Gives each broker a name, for clients that were told who leads a partition.
apiVersion: v1
kind: Service
metadata:
  {{- include "kaas.metadata" (list . (printf "%s-brokers" $name) dict) | nindent 2 }}
spec:
  clusterIP: None
  # In a rolling update, a broker leads partitions before its pod is ready.
  publishNotReadyAddresses: true
  {{- with $families }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "kaas.selectorLabels" . | nindent 4 }}
  ports:
    {{- range $listeners }}
    - name: tcp-{{ .name }}
      port: {{ .port }}
      targetPort: {{ .name }}
    {{- end }}
    - name: tcp-peers
      port: {{ include "kaas.peerPort" . }}
      targetPort: peers
