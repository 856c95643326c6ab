{{- $metricsPeers := .Values.networkPolicy.metricsPeers -}}
{{- if and .Values.teams (not $metricsPeers) -}}
{{- /* Port 8080 shows the topics and groups of every team. */ -}}
{{- $teams := list -}}
{{- range .Values.teams }}{{ $teams = append $teams .namespace }}{{ end -}}
{{- $others := dict "key" "kubernetes.io/metadata.name" "operator" "NotIn" "values" $teams -}}
{{- $metricsPeers = list (dict "namespaceSelector" (dict "matchExpressions" (list $others))) -}}
{{- end -}}
{{- $listeners := list -}}
{{- range .Values.listeners -}}
{{- if ne .enabled false }}{{ $listeners = append $listeners . }}{{ end -}}
{{- end -}}
{{- if include "kaas.hasNetworkPolicies" . }}
{{- $brokers := include "kaas.selectorLabels" . | fromYaml }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "kaas.metadata" (list . (printf "%s-brokers" (include "kaas.fullname" .)) dict) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- toYaml $brokers | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- range $listeners }}
    - ports: [{port: {{ int .port }}, protocol: TCP}]
      {{- with .networkPolicyPeers }}
      from:
        {{- toYaml . | nindent 8 }}
        # The release's own clients: `helm test`, and `kubectl exec` in a broker.
        - podSelector:
            matchLabels:
              {{- omit $brokers "app.kubernetes.io/component" | toYaml | nindent 14 }}
      {{- end }}
    {{- end }}
    # While broker.peerPort changes, the name stands for the old port in pods that are not replaced yet.
    - ports: [{port: {{ include "kaas.peerPort" . }}, protocol: TCP}, {port: peers, protocol: TCP}]
      from:
        - podSelector:
            matchLabels:
              {{- toYaml $brokers | nindent 14 }}
    - ports: [{port: 8080, protocol: TCP}]
      {{- with $metricsPeers }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- if .Values.operator.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "kaas.metadata" (list . (include "kaas.operatorName" .) dict) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "kaas.operatorSelectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  # Probes need no rule: a node always reaches its own pods.
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      {{- with $metricsPeers }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
