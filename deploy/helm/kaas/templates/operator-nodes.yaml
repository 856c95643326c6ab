{{- $needed := false -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners -}}
{{- if .configuration.preferredNodePortAddressType }}{{ $needed = true }}{{ end -}}
{{- end -}}
{{- if and $needed (ne .Values.operator.enabled false) .Values.rbac.create }}
{{- $name := printf "%s-nodes.%s" (include "kaas.fullname" .) .Release.Namespace }}
{{- $metadata := omit (include "kaas.metadata" (list . $name dict) | fromYaml) "namespace" }}
# The operator's only right outside of its namespace, for preferredNodePortAddressType.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs:
      - get # the addresses of a broker's node
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "kaas.operatorServiceAccountName" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
