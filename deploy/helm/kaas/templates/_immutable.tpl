{{/*
Helm goes on after Kubernetes has refused an object, and leaves the release half upgraded. These templates find the
changes that Kubernetes would refuse, before Helm applies anything.
*/}}

{{/*
requestedSize takes (list $ CLAIM), one of kaas.claims. A claim cannot shrink. The same size keeps the cluster's
spelling, because a server-side apply takes 1024Mi for a change of 1Gi.
*/}}
{{- define "kaas.requestedSize" -}}
{{- $wanted := (index . 1).size -}}
{{- $present := (include "kaas.presentClaim" (list (index . 0) (index . 1).name) | fromYaml).size -}}
{{- if and $present (not (include "kaas.isLarger" (list $wanted $present))) }}{{ $present }}{{ else }}{{ $wanted }}{{ end -}}
{{- end -}}

{{- define "kaas.isLarger" -}}
{{- if gt (include "kaas.bytes" (index . 0) | int64) (include "kaas.bytes" (index . 1) | int64) }}true{{ end -}}
{{- end -}}

{{- define "kaas.sizeWarnings" -}}
{{- range (include "kaas.claims" . | fromYaml).claims -}}
{{- $size := include "kaas.requestedSize" (list $ .) -}}
{{- if include "kaas.isLarger" (list $size .size) -}}
WARNING: the volume claim {{ .name }} keeps its {{ $size }}, because a claim cannot shrink. Change {{ .at }}.size from {{ .size }} to {{ $size }}.

{{ end -}}
{{- end -}}
{{- end -}}

{{/* Claims that an earlier install has left, or that this release has. */}}
{{- define "kaas.checkClaims" -}}
{{- $claims := (include "kaas.claims" . | fromYaml).claims -}}
{{- with .Values.storage.existingClaim -}}
{{- /* Its mode decides where brokers run. */ -}}
{{- $claims = append $claims (dict "name" . "at" "storage" "mode" (include "kaas.accessMode" $) "existing" true) -}}
{{- end -}}
{{- range $claim := $claims -}}
{{- with include "kaas.presentClaim" (list $ .name) | fromYaml -}}
{{- $values := dict -}}
{{- if ne .mode $claim.mode }}{{ $_ := set $values "accessMode" .mode }}{{ end -}}
{{- if and (not $claim.existing) (ne .class $claim.class) }}{{ $_ := set $values "className" .class }}{{ end -}}
{{- if and $values (eq .phase "Pending") }}
The volume claim {{ $claim.name }} has no volume yet. Its class and its access mode cannot be changed. Delete it, and it is created again:
  kubectl delete pvc --namespace {{ $.Release.Namespace }} {{ $claim.name }}
To keep it instead, {{ include "kaas.valuesToSet" (list $claim.at $values) }}
{{ else if $values }}
The volume claim {{ $claim.name }} is there already. Its class and its access mode cannot be changed. To use it, {{ include "kaas.valuesToSet" (list $claim.at $values) }}
{{ else if and (not $claim.existing) (ne $.Values.storage.checkExpansion false) (include "kaas.isLarger" (list $claim.size .size)) -}}
{{- include "kaas.checkExpansion" (list $ $claim .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* valuesToSet takes (list PATH VALUES). A flag for one entry of a list could replace the whole list. */}}
{{- define "kaas.valuesToSet" -}}
{{- $at := index . 0 -}}
{{- if hasSuffix "]" $at -}}
set in your values
{{- range $key, $value := index . 1 }}
  {{ $at }}.{{ $key }}: {{ quote $value }}
{{- end -}}
{{- else -}}
add{{ "\n " }}{{ range $key, $value := index . 1 }} --set {{ $at }}.{{ $key }}={{ $value }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* checkExpansion takes (list $ CLAIM PRESENT): one of kaas.claims, and its kaas.presentClaim. */}}
{{- define "kaas.checkExpansion" -}}
{{- $root := index . 0 -}}
{{- $claim := index . 1 -}}
{{- $present := index . 2 -}}
{{- $cannot := printf "%s.size: the volume claim %s cannot grow from %s to %v" $claim.at $claim.name $present.size $claim.size -}}
{{- $owner := include "kaas.otherOwnerOfSize" (list $root $claim.name) -}}
{{- if ne $present.phase "Bound" }}
{{ $cannot }} while it has no volume. Keep {{ $present.size }} until it is bound.
{{ else if not (and $present.class (include "kaas.needsToGetStorageClass (or set storage.checkExpansion=false)" $present.class)) }}
{{ $cannot }}, because it has no StorageClass with allowVolumeExpansion. Keep {{ $present.size }}, and add a volume to storage.pool for more space.
{{ else if $owner }}
{{ $cannot }} through Helm, because {{ $owner }} has set its size. Enlarge it first, and repeat this command:
  kubectl patch pvc --namespace {{ $root.Release.Namespace }} {{ $claim.name }} --patch '{"spec": {"resources": {"requests": {"storage": "{{ $claim.size }}"}}}}'
{{ end -}}
{{- end -}}

{{/* This is "true" if a class allows expansion. A template cannot catch a forbidden lookup, but Helm's error has this name. */}}
{{- define "kaas.needsToGetStorageClass (or set storage.checkExpansion=false)" -}}
{{- if (lookup "storage.k8s.io/v1" "StorageClass" "" .).allowVolumeExpansion }}true{{ end -}}
{{- end -}}

{{/*
otherOwnerOfSize takes (list $ NAME), and gives a field manager with which a new size would conflict. That needs a
server-side apply, which Helm 4 uses for a release that it has installed itself. Flux always forces conflicts.
*/}}
{{- define "kaas.otherOwnerOfSize" -}}
{{- $root := index . 0 -}}
{{- $serverSide := $root.Release.IsInstall -}}
{{- $other := "" -}}
{{- range (lookup "v1" "PersistentVolumeClaim" $root.Release.Namespace (index . 1)).metadata.managedFields -}}
{{- if hasPrefix "helm" (default "" .manager) -}}
{{- $serverSide = or $serverSide (and (eq .operation "Apply") (ne .manager "helm-controller")) -}}
{{- else if hasKey (dig "fieldsV1" "f:spec" "f:resources" "f:requests" dict .) "f:storage" -}}
{{- $other = .manager -}}
{{- end -}}
{{- end -}}
{{- if and $serverSide (not (hasPrefix "v3." $root.Capabilities.HelmVersion.Version)) }}{{ $other }}{{ end -}}
{{- end -}}

{{/* The operator's Deployment has the same label in its selector. */}}
{{- define "kaas.checkSelector" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kaas.fullname" .) -}}
{{- $labels := dig "spec" "selector" "matchLabels" dict $set -}}
{{- $name := get $labels "app.kubernetes.io/name" -}}
{{- if and (eq (get $labels "app.kubernetes.io/instance") .Release.Name) (ne $name (default .Chart.Name .Values.nameOverride)) }}
nameOverride is part of the selector of the StatefulSet {{ $set.metadata.name }}, which cannot be changed. Add
  --set nameOverride={{ $name }}
{{ end -}}
{{- end -}}

{{- define "kaas.checkIPFamily" -}}
{{- with $wanted := (.Values.internalServices).ipFamilies -}}
{{- $service := printf "%s-bootstrap" (include "kaas.fullname" $) -}}
{{- $present := lookup "v1" "Service" $.Release.Namespace $service | dig "spec" "ipFamilies" $wanted | first -}}
{{- if ne $present (first $wanted) }}
internalServices.ipFamilies must begin with {{ $present }}, because the first family of the Service {{ $service }} cannot be changed.
{{ end -}}
{{- end -}}
{{- end -}}

{{/*
immutableJob takes (list $ MANIFEST), which may be empty, and adds the checksum of its pod, because a Job's pod cannot
be changed.
*/}}
{{- define "kaas.immutableJob" -}}
{{- with $job := index . 1 | fromYaml -}}
{{- with .Error }}{{ fail . }}{{ end -}}
{{- $key := "kaas.rs/pod-checksum" -}}
{{- $checksum := toJson .spec.template | sha256sum -}}
{{- with lookup "batch/v1" "Job" .metadata.namespace .metadata.name -}}
{{- if ne (dig "metadata" "annotations" $key "" .) $checksum -}}
{{- fail (printf "\n\nThe Job %s has other values, and a Job cannot be changed. When it has ended, delete it and repeat this command:\n  kubectl delete job --namespace %s %[1]s --cascade=foreground\n" .metadata.name .metadata.namespace) -}}
{{- end -}}
{{- end -}}
{{- mergeOverwrite $job (dict "metadata" (dict "annotations" (dict $key $checksum))) | toYaml -}}
{{- end -}}
{{- end -}}
