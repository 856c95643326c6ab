{{- if .Values.topics.admissionPolicy }}
{{- $name := printf "%s-deletion-protection.%s" (include "kaas.fullname" .) .Release.Namespace }}
{{- $metadata := omit (include "kaas.metadata" (list . $name dict) | fromYaml) "namespace" }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [kaas.rs]
        apiVersions: ["*"]
        resources: [kafkatopics]
        operations: [DELETE]
  validations:
    # The deletion of a namespace must not hang.
    - expression: >-
        has(namespaceObject.metadata.deletionTimestamp) ||
        !has(oldObject.metadata.annotations) ||
        !('kaas.rs/deletion-protection' in oldObject.metadata.annotations) ||
        oldObject.metadata.annotations['kaas.rs/deletion-protection'].lowerAscii() == 'false'
      message: the topic is protected from deletion; first remove the annotation kaas.rs/deletion-protection
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      {{- if .Values.teams }}
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - {{ .Release.Namespace | quote }}
            {{- range .Values.teams }}
            - {{ .namespace | quote }}
            {{- end }}
      {{- else }}
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
      {{- end }}
{{- end }}
