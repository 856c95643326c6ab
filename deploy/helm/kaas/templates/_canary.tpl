{{- define "kaas.canaryName" -}}
{{- include "kaas.fullname" . }}-canary
{{- end -}}

{{- define "kaas.canarySelectorLabels" -}}
{{- set (include "kaas.selectorLabels" . | fromYaml) "app.kubernetes.io/component" "canary" | toYaml -}}
{{- end -}}
