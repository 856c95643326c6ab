{{/* What the cluster says of a claim, {} when there is none or no cluster to ask. It takes (list $ CLAIM). */}}
{{- define "kaas.presentClaim" -}}
{{- with lookup "v1" "PersistentVolumeClaim" (index . 0).Release.Namespace (index . 1) -}}
mode: {{ first .spec.accessModes }}
class: {{ default "" .spec.storageClassName | quote }}
phase: {{ default "Pending" (default dict .status).phase }}
{{- end -}}
{{- end -}}

{{/*
A claim's mode cannot change later, so a named class means ReadWriteMany even with one broker. With nothing named, the
claim that an earlier install has left is taken as it is. It takes (list $ CLAIM VALUES OTHERWISE).
*/}}
{{- define "kaas.modeOfClaim" -}}
{{- $values := index . 2 -}}
{{- if $values.accessMode -}}
{{- $values.accessMode -}}
{{- else if $values.className -}}
ReadWriteMany
{{- else -}}
{{- default (index . 3) (include "kaas.presentClaim" . | fromYaml).mode -}}
{{- end -}}
{{- end -}}

{{- define "kaas.accessMode" -}}
{{- $otherwise := ternary "ReadWriteMany" "ReadWriteOnce" (ne .Values.storage.existingClaim "") -}}
{{- include "kaas.modeOfClaim" (list . (include "kaas.dataClaim" .) .Values.storage $otherwise) -}}
{{- end -}}

{{- define "kaas.className" -}}
{{- default (include "kaas.presentClaim" (list . (include "kaas.dataClaim" .)) | fromYaml).class .Values.storage.className | default "" -}}
{{- end -}}

{{- define "kaas.dataClaim" -}}
{{- default (printf "%s-data" (include "kaas.fullname" .)) .Values.storage.existingClaim -}}
{{- end -}}

{{/* claims lists what the chart makes, as {claims: [{name, size, mode, class, annotations}]}. */}}
{{- define "kaas.claims" -}}
{{- $mode := include "kaas.accessMode" . -}}
{{- $class := include "kaas.className" . -}}
{{- $claims := list -}}
{{- if not .Values.storage.existingClaim -}}
{{- $claims = append $claims (dict "name" (include "kaas.dataClaim" .) "size" .Values.storage.size "mode" $mode "class" $class) -}}
{{- end -}}
{{- with .Values.storage.controlPlane -}}
{{- if and (or .enabled .move) (not .existingClaim) -}}
{{- $claims = append $claims (include "kaas.controlPlaneClaim" $ | fromYaml) -}}
{{- end -}}
{{- end -}}
{{- range (include "kaas.pool" . | fromYaml).pool -}}
{{- if not .existing -}}
{{- $claims = append $claims (dict "name" .claim "size" .size "mode" .mode "class" .class "annotations" .annotations) -}}
{{- end -}}
{{- end -}}
{{- dict "claims" $claims | toYaml -}}
{{- end -}}

{{/* Neither tool may delete a claim: not with the release, and not when it leaves the values. */}}
{{- define "kaas.keepClaim" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end -}}

{{- define "kaas.checkClaimAnnotations" -}}
{{- $places := dict "storage" .Values.storage "storage.controlPlane" .Values.storage.controlPlane -}}
{{- range $i, $volume := .Values.storage.pool }}{{ $_ := set $places (printf "storage.pool[%d]" $i) $volume }}{{ end -}}
{{- range $at, $volume := $places -}}
{{- $annotations := default dict $volume.annotations -}}
{{- range $key, $needed := include "kaas.keepClaim" $ | fromYaml -}}
{{- $missing := splitList "," $needed -}}
{{- range splitList "," (get $annotations $key) }}{{ $missing = without $missing (trim .) }}{{ end -}}
{{- if and (hasKey $annotations $key) $missing }}
{{ $at }}.annotations: {{ $key }} must include {{ $needed }}, or the claim could be deleted with its records.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
