{{/* What the cluster says of a claim, {} when there is none or no cluster to ask. It takes (list $ CLAIM). */}}
{{- define "kaas.presentClaim" -}}
{{- with lookup "v1" "PersistentVolumeClaim" (index . 0).Release.Namespace (index . 1) -}}
mode: {{ first .spec.accessModes }}
class: {{ default "" .spec.storageClassName | quote }}
phase: {{ default "Pending" (default dict .status).phase }}
size: {{ quote .spec.resources.requests.storage }}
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

{{/* With no class named, a present claim keeps its own, even none. It takes (list $ CLAIM VALUES OTHERWISE). */}}
{{- define "kaas.classOfClaim" -}}
{{- default (include "kaas.presentClaim" . | fromYaml | dig "class" (index . 3)) (index . 2).className -}}
{{- end -}}

{{- define "kaas.className" -}}
{{- include "kaas.classOfClaim" (list . (include "kaas.dataClaim" .) .Values.storage "") -}}
{{- end -}}

{{- define "kaas.dataClaim" -}}
{{- default (printf "%s-data" (include "kaas.fullname" .)) .Values.storage.existingClaim -}}
{{- end -}}

{{/* volumes lists those that brokers store on, as {volumes: [{name, path, claim, mode}]}. */}}
{{- define "kaas.volumes" -}}
{{- $storage := .Values.storage -}}
{{- $volumes := list (dict "name" "data" "path" $storage.mountPath "claim" (include "kaas.dataClaim" .) "mode" (include "kaas.accessMode" .)) -}}
{{- if $storage.controlPlane.enabled -}}
{{- $claim := include "kaas.controlPlaneClaim" . | fromYaml -}}
{{- $volumes = append $volumes (dict "name" "cluster" "path" $storage.controlPlane.mountPath "claim" $claim.name "mode" $claim.mode) -}}
{{- end -}}
{{- range (include "kaas.pool" . | fromYaml).pool -}}
{{- $volumes = append $volumes (dict "name" (printf "vol-%s" .name) "path" (printf "/vols/%s" .name) "claim" .claim "mode" .mode) -}}
{{- end -}}
{{- dict "volumes" $volumes | toYaml -}}
{{- end -}}

{{/* claims lists what the chart makes, as {claims: [{name, at, size, mode, class, annotations}]}. at is the path of its values. */}}
{{- define "kaas.claims" -}}
{{- $mode := include "kaas.accessMode" . -}}
{{- $class := include "kaas.className" . -}}
{{- $claims := list -}}
{{- if not .Values.storage.existingClaim -}}
{{- $claims = append $claims (dict "name" (include "kaas.dataClaim" .) "at" "storage" "size" .Values.storage.size "mode" $mode "class" $class) -}}
{{- end -}}
{{- with .Values.storage.controlPlane -}}
{{- if and (or .enabled .move) (not .existingClaim) -}}
{{- $claims = append $claims (include "kaas.controlPlaneClaim" $ | fromYaml) -}}
{{- end -}}
{{- end -}}
{{- range (include "kaas.pool" . | fromYaml).pool -}}
{{- if not .existing -}}
{{- $claims = append $claims (dict "name" .claim "at" .at "size" .size "mode" .mode "class" .class "annotations" .annotations) -}}
{{- end -}}
{{- end -}}
{{- dict "claims" $claims | toYaml -}}
{{- end -}}

{{/*
omitsClass is "true" if a claim's manifest must leave out storageClassName. It takes (list $ CLAIM), one of kaas.claims.

Helm removes a field that one revision has and the next one lacks, also in a rollback, and Kubernetes refuses that for
a claim's class. So each revision must do as the one before it did, which the claim records in an annotation.
*/}}
{{- define "kaas.omitsClass" -}}
{{- $claim := index . 1 -}}
{{- $present := lookup "v1" "PersistentVolumeClaim" (index . 0).Release.Namespace $claim.name -}}
{{- if or (not $claim.class) (eq (dig "metadata" "annotations" "kaas.rs/class-omitted" "" $present) "true") }}true{{ end -}}
{{- end -}}

{{/* Neither Helm, Argo CD nor Flux may delete a claim: not with the release, and not when it leaves the values. */}}
{{- define "kaas.keepClaim" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
kustomize.toolkit.fluxcd.io/prune: disabled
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
