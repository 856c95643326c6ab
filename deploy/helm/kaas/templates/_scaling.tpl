{{/* autoscaling gives those values, or {} without an autoscaler. With --reuse-values, their defaults may be missing. */}}
{{- define "kaas.autoscaling" -}}
{{- with .Values.autoscaling -}}
{{- if or .enabled .external -}}
{{- mergeOverwrite (dict "minReplicas" 2 "maxReplicas" 6 "targetCPU" 1) . | toYaml -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* declaredBrokers is the number of brokers that the values ask for, and the lowest one with an autoscaler. */}}
{{- define "kaas.declaredBrokers" -}}
{{- if or .Values.storage.controlPlane.move .Values.storage.repair .Values.storage.rotateKeys (.Values.backup).restore (eq (int .Values.broker.replicaCount) 0) -}}
0
{{- else -}}
{{- default .Values.broker.replicaCount (include "kaas.autoscaling" . | fromYaml).minReplicas | int -}}
{{- end -}}
{{- end -}}

{{/* maxBrokers is the number of brokers that volumes, ports and host names must allow. */}}
{{- define "kaas.maxBrokers" -}}
{{- default .Values.broker.replicaCount (include "kaas.autoscaling" . | fromYaml).maxReplicas | int -}}
{{- end -}}

{{/*
scale gives {replicas, declared} for the StatefulSet. replicas is absent where the manifest omits that field. declared
is stored in an annotation, and tells the next upgrade where the field came from:
  a number    from the values; `kubectl scale` overrides it until the values change
  omitted     an autoscaler has set it since the install, so that no upgrade or rollback touches it
  autoscaled  copied from the cluster, because removing the field from a manifest resets it to 1
*/}}
{{- define "kaas.scale" -}}
{{- $count := include "kaas.declaredBrokers" . -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kaas.fullname" .) -}}
{{- $running := dig "spec" "replicas" 0 $set -}}
{{- $before := dig "metadata" "annotations" "kaas.rs/declared-replicas" "" $set -}}
{{- if eq $count "0" -}}
{replicas: "0", declared: "0"}
{{- else if not (include "kaas.autoscaling" .) -}}
{replicas: {{ ternary $running 0 (eq $before $count) | default $count | quote }}, declared: {{ quote $count }}}
{{- else if or (not $set) (eq $before "omitted") -}}
{declared: omitted}
{{- else -}}
{replicas: {{ default $count $running | quote }}, declared: autoscaled}
{{- end -}}
{{- end -}}

{{- define "kaas.checkAutoscaling" -}}
{{- with include "kaas.autoscaling" . | fromYaml -}}
{{- if gt (int .minReplicas) (int .maxReplicas) }}
autoscaling.minReplicas={{ .minReplicas }} is above autoscaling.maxReplicas={{ .maxReplicas }}. Raise maxReplicas.
{{ end -}}
{{- $target := toString .targetCPU -}}
{{- if not (and (regexMatch "^[0-9]+([.][0-9]{1,3}|m)?$" $target) (regexMatch "[1-9]" $target)) }}
autoscaling.targetCPU: {{ quote $target }} is not a positive number of cores. Write it like 1 or 500m.
{{ end -}}
{{- end -}}
{{- end -}}
