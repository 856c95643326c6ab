{{/* trustedNamespaces is that value as a JSON list. --set 'KEY={}' gives a list of one empty name. */}}
{{- define "kaas.trustedNamespaces" -}}
{{- default list .Values.networkPolicy.trustedNamespaces | compact | toJson -}}
{{- end -}}

{{/* trustedPeer is the element of `from` for the trusted namespaces, and empty if there are none. */}}
{{- define "kaas.trustedPeer" -}}
{{- with include "kaas.trustedNamespaces" . | fromJsonArray -}}
{{- $named := dict "matchExpressions" (list (dict "key" "kubernetes.io/metadata.name" "operator" "In" "values" .)) -}}
{{- dict "namespaceSelector" (has "*" . | ternary dict $named) | toJson -}}
{{- end -}}
{{- end -}}

{{- define "kaas.trustsAll" -}}
{{- if has "*" (include "kaas.trustedNamespaces" . | fromJsonArray) }}true{{ end -}}
{{- end -}}

{{/* allButTeams takes the teams' namespaces, and gives a `from` for all others. */}}
{{- define "kaas.allButTeams" -}}
{{- $others := dict "key" "kubernetes.io/metadata.name" "operator" "NotIn" "values" . -}}
{{- list (dict "namespaceSelector" (dict "matchExpressions" (list $others))) | toJson -}}
{{- end -}}

{{/* metricsPeers is the `from` of port 8080. It is empty if no pod may read metrics, and [] if all may. */}}
{{- define "kaas.metricsPeers" -}}
{{- if .Values.networkPolicy.metricsPeers -}}
{{- toJson .Values.networkPolicy.metricsPeers -}}
{{- else if and (include "kaas.trustsAll" .) .Values.teams -}}
{{- /* Metrics name the topics and groups of every team. */ -}}
{{- $teams := list -}}
{{- range .Values.teams }}{{ $teams = append $teams .namespace }}{{ end -}}
{{- include "kaas.allButTeams" $teams -}}
{{- else if include "kaas.trustsAll" . -}}
[]
{{- else -}}
{{- with include "kaas.trustedPeer" . }}[{{ . }}]{{ end -}}
{{- end -}}
{{- end -}}

{{/* isConfined takes (list $ LISTENER), one of kaas.listeners, and is "true" if policies admit only trusted namespaces to it. */}}
{{- define "kaas.isConfined" -}}
{{- $listener := index . 1 -}}
{{- $exposed := or $listener.login $listener.networkPolicyPeers (not (has $listener.type (list "internal" "cluster-ip"))) -}}
{{- if not (or $exposed (include "kaas.trustsAll" (index . 0))) }}true{{ end -}}
{{- end -}}

{{/*
hasNetworkPolicies is not empty if the chart creates NetworkPolicies. By default it creates none that restrict nothing,
because they would open what the namespace's own policies have closed. An empty trustedNamespaces wins over
enabled=false like any other list, because --reuse-values brings that along as the default of v0.0.10.
*/}}
{{- define "kaas.hasNetworkPolicies" -}}
{{- $policy := .Values.networkPolicy -}}
{{- if or $policy.enabled $policy.metricsPeers (and (include "kaas.trustedPeer" .) (not (include "kaas.trustsAll" .))) }}true{{ end -}}
{{- $confines := or (kindIs "invalid" $policy.enabled) (kindIs "slice" $policy.trustedNamespaces) -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners -}}
{{- if or .networkPolicyPeers (and $confines (include "kaas.isConfined" (list $ .))) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* confinedListeners names the listeners that admit only trusted namespaces. */}}
{{- define "kaas.confinedListeners" -}}
{{- $names := list -}}
{{- if include "kaas.hasNetworkPolicies" . -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners -}}
{{- if include "kaas.isConfined" (list $ .) }}{{ $names = append $names .name }}{{ end -}}
{{- end -}}
{{- end -}}
{{- join ", " $names -}}
{{- end -}}

{{/* admittedNamespaces are those beside its own whose clients a release admits without authentication. */}}
{{- define "kaas.admittedNamespaces" -}}
{{- $unguarded := and (eq (toString .Values.networkPolicy.enabled) "false") (not (include "kaas.hasNetworkPolicies" .)) -}}
{{- include "kaas.trustedNamespaces" . | fromJsonArray | join "," | default (ternary "*" "" $unguarded) -}}
{{- end -}}

{{/* An upgrade neither cuts off clients or Prometheus nor admits new peers, unless a value says so. */}}
{{- define "kaas.checkPeers" -}}
{{- $refusal := "" -}}
{{- range .Previous.releases -}}
{{- /* The last release has no such record, and admits all namespaces. */ -}}
{{- $trusted := dig "annotations" "kaas.rs/trusted-namespaces" "*" .brokers -}}
{{- $access := (include "kaas.variablesOf" .brokers.container.env | fromYaml).KAAS_HEALTH_REMOTE_ACCESS -}}
{{- $refusal = include "kaas.cutOffPeers" (list $ "This upgrade" $trusted (ne (toString $access) "probes")) -}}
{{- include "kaas.checkListenerPeers" (list $ .NetworkPolicy) -}}
{{- end -}}
{{- if include "kaas.isBlind" . -}}
{{- $refusal = include "kaas.cutOffPeers" (list . "Argo CD and `helm template` cannot tell an install from an upgrade. An upgrade" "*" true) -}}
{{- end -}}
{{- if $refusal -}}
{{- $refusal -}}
{{- else if and .Values.observability.podMonitor.enabled (not (include "kaas.metricsPeers" .)) }}
observability.podMonitor: no pod may read the metrics. Name the namespace of Prometheus:
  --set 'networkPolicy.trustedNamespaces={monitoring}'
{{ end -}}
{{- end -}}

{{/* cutOffPeers takes (list $ SUBJECT TRUSTED SCRAPED), of which the last two describe the installed release. */}}
{{- define "kaas.cutOffPeers" -}}
{{- $root := index . 0 -}}
{{- $trusted := index . 2 -}}
{{- $confined := include "kaas.confinedListeners" $root -}}
{{- $lost := list -}}
{{- if and $trusted $confined }}{{ $lost = append $lost (printf "clients in other namespaces from the listener %s" $confined) }}{{ end -}}
{{- if and (index . 3) (not (include "kaas.metricsPeers" $root)) }}{{ $lost = append $lost "Prometheus from the metrics" }}{{ end -}}
{{- if and $lost (kindIs "invalid" $root.Values.networkPolicy.trustedNamespaces) }}
{{ index . 1 }} would cut off {{ join ", and " $lost }}. Name the namespaces that need them in networkPolicy.trustedNamespaces, and keep that value. It also decides who reaches internal listeners without authentication:
  --set 'networkPolicy.trustedNamespaces={shop,monitoring}'   only these
  --set 'networkPolicy.trustedNamespaces={}'                  none
  --set 'networkPolicy.trustedNamespaces={ {{- default "*" $trusted -}} }'{{ if has $trusted (list "" "*") }}                 all{{ else }}   as before{{ end }}
{{ end -}}
{{- end -}}

{{/* checkListenerPeers takes (list $ PREVIOUS-POLICY). Only the rule for networkPolicyPeers ends with the labels of the release's pods. */}}
{{- define "kaas.checkListenerPeers" -}}
{{- $root := index . 0 -}}
{{- range $rule := (default dict (index . 1)).ingress -}}
{{- $labels := dig "podSelector" "matchLabels" dict (last (default (list dict) .from)) -}}
{{- $named := and (hasKey $labels "app.kubernetes.io/instance") (not (hasKey $labels "app.kubernetes.io/component")) -}}
{{- range (include "kaas.listeners" $root | fromYaml).listeners -}}
{{- if and $named (eq (int .port) (int (first $rule.ports).port)) (not (kindIs "slice" .networkPolicyPeers)) }}
The listener {{ .name }} has networkPolicyPeers, and these values lack them. Pass your values again. To remove them, give it networkPolicyPeers: [].
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
