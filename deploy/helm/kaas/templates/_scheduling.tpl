{{/* Brokers on a volume that only one node can mount must run on that node. */}}
{{- define "kaas.affinity" -}}
{{- $own := dict -}}
{{- if and (gt (int (include "kaas.maxBrokers" .)) 1) (ne (include "kaas.accessMode" .) "ReadWriteMany") -}}
{{- $own = dict "podAffinity" (include "kaas.besideBrokers" . | fromYaml) -}}
{{- end -}}
{{- merge $own .Values.broker.affinity | toYaml -}}
{{- end -}}

{{- define "kaas.besideBrokers" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname"
  "labelSelector" (dict "matchLabels" (include "kaas.selectorLabels" . | fromYaml)) -}}
{{- dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term) | toYaml -}}
{{- end -}}

{{- define "kaas.spread" -}}
{{- if .Values.broker.topologySpreadConstraints -}}
{{- toYaml .Values.broker.topologySpreadConstraints -}}
{{- else if eq (include "kaas.accessMode" .) "ReadWriteMany" -}}
{{- range $i, $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
{{- if $i }}{{ "\n" }}{{ end -}}
- topologyKey: {{ $key }}
  maxSkew: 1
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      {{- include "kaas.selectorLabels" $ | nindent 6 }}
{{- end }}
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
