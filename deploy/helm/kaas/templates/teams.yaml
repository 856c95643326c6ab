{{- if kindIs "slice" .Values.teams }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kaas.metadata" (list . (printf "%s-teams" (include "kaas.fullname" .)) dict) | nindent 2 }}
data:
  teams.json: {{ include "kaas.teams" . | quote }}
{{- end }}
{{- if and .Values.teams .Values.rbac.create }}
{{- $rules := include "kaas.teamRules" . | fromYaml }}
{{- /* The brokers' Role has one name in every release, so Helm refuses a second cluster for a namespace. */}}
{{- $roles := list (dict "name" "kaas-broker" "account" (include "kaas.serviceAccountName" .) "rules" $rules.brokers) }}
{{- if ne .Values.operator.enabled false }}
{{- $roles = append $roles (dict "name" "kaas-team-operator" "account" (include "kaas.operatorServiceAccountName" .) "rules" $rules.operator) }}
{{- end }}
{{- $backup := include "kaas.backup" . | fromYaml }}
{{- if $backup.schedule }}
{{- $roles = append $roles (dict "name" "kaas-team-backup" "account" $backup.account "rules" (concat $rules.backup (ternary $rules.backupSecrets list $backup.exportSecrets))) }}
{{- end }}
{{- $namespaces := (include "kaas.teamNamespaces" . | fromYaml).present }}
{{- range $role := $roles }}
{{- $metadata := include "kaas.metadata" (list $ .name dict) | fromYaml }}
{{- range $namespaces }}
{{- $_ := set $metadata "namespace" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  {{- toYaml $role.rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $role.name }}
subjects:
  - kind: ServiceAccount
    name: {{ quote $role.account }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
{{- end }}
