{{- $backup := include "kaas.backup" . | fromYaml -}}
{{- if and (or $backup.schedule $backup.restore) $backup.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "kaas.metadata" (list . $backup.account (default dict $backup.serviceAccount.annotations)) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
{{- if and $backup.schedule .Values.rbac.create }}
{{- $name := include "kaas.backupName" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
rules:
  - apiGroups: [kaas.rs]
    resources: [kafkausers, kafkatopics, kafkamirrors]
    verbs:
      - list # export them
  {{- if $backup.exportSecrets }}
  - apiGroups: [""]
    resources: [secrets]
    verbs:
      - list # export passwords, certificates and CAs
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "kaas.metadata" (list . $name dict) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ quote $backup.account }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
