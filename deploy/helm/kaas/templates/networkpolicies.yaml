{{- $metrics := dict -}}
{{- with include "kaas.metricsPeers" . -}}
{{- $_ := set $metrics "ports" (list (dict "port" 8080 "protocol" "TCP")) -}}
{{- with fromJsonArray . }}{{ $_ := set $metrics "from" . }}{{ end -}}
{{- end -}}
{{- $listeners := (include "kaas.listeners" . | fromYaml).listeners -}}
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
      {{- if include "kaas.isConfined" (list $ .) }}
      from:
        - podSelector: {}
        {{- with include "kaas.trustedPeer" $ }}
        - {{ . }}
        {{- end }}
      {{- end }}
    {{- end }}
    # While broker.peerPort changes, the name stands for the old port in pods that are not replaced yet.
    - ports: [{port: {{ include "kaas.peerPort" . }}, protocol: TCP}, {port: peers, protocol: TCP}]
      from:
        - podSelector:
            matchLabels:
              {{- toYaml $brokers | nindent 14 }}
    {{- with $metrics }}
    - {{ toJson . }}
    {{- end }}
{{- if ne .Values.operator.enabled false }}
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
  {{- with $metrics }}
  ingress:
    - {{ toJson . }}
  {{- end }}
{{- end }}
{{- end }}
