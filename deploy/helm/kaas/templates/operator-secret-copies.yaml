{{- if and (ne .Values.operator.enabled false) .Values.rbac.create }}
{{- /* Releases in several namespaces can copy Secrets into the same one. */}}
{{- $name := printf "%s.%s" (include "kaas.operatorName" .) .Release.Namespace }}
{{- $namespaces := include "kaas.secretNamespaces" . | fromYaml }}
{{- range $namespaces.all }}
{{- if has . $namespaces.missing }}{{ continue }}{{ end }}
{{- $metadata := set (include "kaas.metadata" (list $ $name dict) | fromYaml) "namespace" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs:
      - get # compare a copy with the user's Secret
      - list # find the copies of deleted users
      - create # copy a user's Secret
      - update # follow a rotation
      - delete # remove a copy that is no longer declared
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "kaas.operatorServiceAccountName" $ }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
