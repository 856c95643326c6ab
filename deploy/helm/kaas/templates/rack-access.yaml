{{- if and (.Values.broker.rack).topologyKey .Values.rbac.create }}
{{- $name := printf "%s-rack.%s" (include "kaas.fullname" .) .Release.Namespace }}
{{- $metadata := omit (include "kaas.metadata" (list . $name dict) | fromYaml) "namespace" }}
# The brokers' only permission outside of their namespace, for broker.rack.topologyKey.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs:
      - get # the labels of a broker's own node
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
    name: {{ include "kaas.serviceAccountName" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
