{{/* Brokers on a volume that only one node can mount must run on that node. Others prefer to be apart. */}}
{{- define "kaas.affinity" -}}
{{- $own := dict -}}
{{- if and (gt (int (include "kaas.maxBrokers" .)) 1) (ne (include "kaas.accessMode" .) "ReadWriteMany") -}}
{{- $own = dict "podAffinity" (include "kaas.besideBrokers" . | fromYaml) -}}
{{- end -}}
{{- $affinity := merge $own (deepCopy (default dict .Values.broker.affinity)) -}}
{{- if eq (include "kaas.accessMode" .) "ReadWriteMany" -}}
{{- $terms := list (dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname")) -}}
{{- if not .Values.broker.topologySpreadConstraints -}}
{{- $terms = append $terms (dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "topology.kubernetes.io/zone")) -}}
{{- end -}}
{{- $affinity = merge $affinity (dict "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $terms)) -}}
{{- end -}}
{{- include "kaas.selectOwnPods" (list (include "kaas.selectorLabels" .) list $affinity) -}}
{{- toYaml $affinity -}}
{{- end -}}

{{- define "kaas.besideBrokers" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname"
  "labelSelector" (dict "matchLabels" (include "kaas.selectorLabels" . | fromYaml)) -}}
{{- dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term) | toYaml -}}
{{- end -}}

{{/*
The default names only the host: the scheduler ignores all constraints on a node that lacks the label of one. Zones are
left to kaas.affinity, which tolerates that.
*/}}
{{- define "kaas.spread" -}}
{{- $constraints := .Values.broker.topologySpreadConstraints -}}
{{- if and (not $constraints) (eq (include "kaas.accessMode" .) "ReadWriteMany") -}}
{{- $constraints = list (dict "topologyKey" "kubernetes.io/hostname" "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway") -}}
{{- end -}}
{{- with deepCopy (default list $constraints) -}}
{{- include "kaas.selectOwnPods" (list (include "kaas.selectorLabels" $) . dict) -}}
{{- toYaml . -}}
{{- end -}}
{{- end -}}

{{/*
selectOwnPods takes (list LABELS CONSTRAINTS AFFINITY), and changes the last two. Each spread constraint and each term
of anti-affinity gets these labels as its selector if it has none, because it would count no pod.
*/}}
{{- define "kaas.selectOwnPods" -}}
{{- $labels := index . 0 | fromYaml -}}
{{- $apart := default dict (index . 2).podAntiAffinity -}}
{{- $terms := concat (index . 1) (default list $apart.requiredDuringSchedulingIgnoredDuringExecution) -}}
{{- range $apart.preferredDuringSchedulingIgnoredDuringExecution }}{{ $terms = append $terms (default dict .podAffinityTerm) }}{{ end -}}
{{- range $terms -}}
{{- /* An empty selector selects all pods for anti-affinity, and none for a spread constraint. */ -}}
{{- if or (kindIs "invalid" .labelSelector) (and .maxSkew (not .labelSelector)) -}}
{{- $_ := set . "labelSelector" (dict "matchLabels" $labels) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* OpenShift gives each namespace users and groups of its own and refuses others. */}}
{{- define "kaas.podSecurityContext" -}}
{{- $context := .Values.broker.podSecurityContext -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" -}}
{{- end -}}
{{- toYaml $context -}}
{{- end -}}

{{/* With --reuse-values, a release of an older chart has no test.resources. */}}
{{- define "kaas.testResources" -}}
{{- dig "test" "resources" .Values.broker.resources .Values.AsMap | toYaml -}}
{{- end -}}
