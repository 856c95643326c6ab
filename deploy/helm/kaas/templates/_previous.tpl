{{/*
The checks compare the values with the previous release: the installed one, or else the one that last used the data
claim. For that, each release leaves a record, a ConfigMap with those parts of its objects that the checks read.

A record counts only while its claim exists. A claim of the chart must also have the annotation kaas.rs/recorded, which
a rollback to v0.0.10 removes. The record is not on the claim, because Helm cannot change a restored or existing one.
*/}}

{{/* comparedObjects takes the brokers' name, and lists the objects beside their StatefulSet that the checks read. */}}
{{- define "kaas.comparedObjects" -}}
Deployment: {version: apps/v1, name: "{{ . }}-operator", template: operator.yaml}
CronJob: {version: batch/v1, name: "{{ trunc 45 . | trimSuffix "-" }}-backup", template: backup.yaml}
ConfigMap: {version: v1, name: "{{ . }}-teams", template: teams.yaml}
NetworkPolicy: {version: networking.k8s.io/v1, name: "{{ . }}-brokers", template: networkpolicies.yaml}
KafkaCluster: {version: kaas.rs/v1alpha1, name: "{{ . }}", template: kafkacluster.yaml}
{{- end -}}

{{/* comparedPart takes an object, and gives what the checks read of it. */}}
{{- define "kaas.comparedPart" -}}
{{- $spec := default dict .spec -}}
{{- $part := merge (pick . "data") (pick $spec "schedule" "ingress" "listeners") -}}
{{- with (default $spec ($spec.jobTemplate).spec).template -}}
{{- $_ := set $part "container" (pick (first .spec.containers) "env" "envFrom" "args") -}}
{{- $_ = set $part "volumes" .spec.volumes -}}
{{- end -}}
{{- toJson $part -}}
{{- end -}}

{{/* brokersPart is comparedPart for the brokers' StatefulSet, with its name and annotations. */}}
{{- define "kaas.brokersPart" -}}
{{- merge (include "kaas.comparedPart" . | fromJson) (pick .metadata "name" "annotations") | toJson -}}
{{- end -}}

{{/* firstObject takes (list $ TEMPLATE), and gives the first object of that file, or {}. */}}
{{- define "kaas.firstObject" -}}
{{- include (printf "%s/%s" (first .).Template.BasePath (last .)) (first .) | splitList "\n---" | first | fromYaml | toJson -}}
{{- end -}}

{{/* record describes this release as {claim, brokers, KIND: kaas.comparedPart}. */}}
{{- define "kaas.record" -}}
{{- $brokers := include "kaas.firstObject" (list . "brokers.yaml") | fromJson -}}
{{- $record := dict "claim" (include "kaas.dataClaim" .) "brokers" (include "kaas.brokersPart" $brokers | fromJson) -}}
{{- range $kind, $object := include "kaas.comparedObjects" (include "kaas.fullname" .) | fromYaml -}}
{{- with include "kaas.firstObject" (list $ $object.template) | fromJson -}}
{{- $_ := set $record $kind (include "kaas.comparedPart" . | fromJson) -}}
{{- end -}}
{{- end -}}
{{- toJson $record -}}
{{- end -}}

{{/* previous gives {releases: [kaas.record]}. If a used claim has no record of its protections, it adds unknownClaim. */}}
{{- define "kaas.previous" -}}
{{- $releases := list -}}
{{- range (include "kaas.installedBrokers" . | fromYaml).sets -}}
{{- $release := dict "brokers" (include "kaas.brokersPart" . | fromJson) -}}
{{- range $kind, $object := include "kaas.comparedObjects" .metadata.name | fromYaml -}}
{{- if or (ne $kind "KafkaCluster") ($.Capabilities.APIVersions.Has "kaas.rs/v1alpha1/KafkaCluster") -}}
{{- with lookup $object.version $kind $.Release.Namespace $object.name -}}
{{- $_ := set $release $kind (include "kaas.comparedPart" . | fromJson) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $releases = append $releases $release -}}
{{- end -}}
{{- if $releases }}{{ dict "releases" $releases | toJson }}{{ else }}{{ include "kaas.uninstalled" . }}{{ end -}}
{{- end -}}

{{/* uninstalled is kaas.previous where no brokers are installed. */}}
{{- define "kaas.uninstalled" -}}
{{- $previous := dict -}}
{{- with $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "kaas.dataClaim" .) -}}
{{- $annotations := default dict .metadata.annotations -}}
{{- $ofChart := or (hasKey $annotations "kaas.rs/class-omitted") (not $.Values.storage.existingClaim) -}}
{{- $recorded := hasKey $annotations "kaas.rs/recorded" -}}
{{- $owner := dig "labels" "app.kubernetes.io/instance" $.Release.Name .metadata -}}
{{- range list $owner $.Release.Name | uniq -}}
{{- $record := lookup "v1" "ConfigMap" $.Release.Namespace (print "kaas-record." .) | dig "data" "release.json" "{}" | fromJson -}}
{{- if and (eq (toString $record.claim) $claim.metadata.name) (or $recorded (not $ofChart) (ne . $owner)) -}}
{{- $previous = dict "releases" (list $record) -}}
{{- end -}}
{{- end -}}
{{- if not (or $previous $recorded) -}}
{{- /* Only the brokers' Lease shows that another claim was used. Whoever may create their Role may read it. */ -}}
{{- if or $ofChart (and $.Values.rbac.create (lookup "coordination.k8s.io/v1" "Lease" $.Release.Namespace "kaas-controller")) -}}
{{- $previous = dict "unknownClaim" .metadata.name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $previous -}}
{{- end -}}

{{/* The brokers of v0.0.10 stored no protections either, so nothing else would stop an install that lacks its values. */}}
{{- define "kaas.checkUnknownClaim" -}}
{{- with $claim := .Previous.unknownClaim -}}
{{- $wanted := include "kaas.wantedBroker" $ | fromYaml -}}
{{- $has := include "kaas.protectionsOf" $wanted | fromYaml -}}
{{- $env := include "kaas.variablesOf" $wanted.env | fromYaml -}}
{{- $lacking := list -}}
{{- range list "tls" "authentication" "acls" }}{{ if not (get $has .) }}{{ $lacking = append $lacking . }}{{ end }}{{ end -}}
{{- if include "kaas.unconfirmed" (list $wanted $lacking) }}
The volume claim {{ $claim }} has no record of its protections, and these values lack: {{ join ", " $lacking }}. Pass the values of the earlier install. If the cluster is meant to run without them, add
  --set 'broker.config.kaas\.remove\.protections={{ join `\,` $lacking }}'
{{ end -}}
{{- if not (or $env.KAAS_LOG_RETENTION_MS $env.KAAS_LOG_RETENTION_MINUTES $env.KAAS_LOG_RETENTION_HOURS) }}
The volume claim {{ $claim }} has no record of its retention, and the default deletes records after 7 days. Pass the values of the earlier install. If it had the default, add
  --set 'broker.config.log\.retention\.hours=168'
{{ end -}}
{{- end -}}
{{- end -}}
