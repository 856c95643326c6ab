{{/* hasNetworkPolicies is not empty if the chart creates NetworkPolicies. */}}
{{- define "kaas.hasNetworkPolicies" -}}
{{- if or .Values.networkPolicy.enabled .Values.networkPolicy.metricsPeers }}true{{ end -}}
{{- range .Values.listeners }}{{ if and (ne .enabled false) .networkPolicyPeers }}true{{ end }}{{ end -}}
{{- end -}}
