{{/*
isBlind is "true" where the chart cannot read the cluster, as under Argo CD and `helm template`. Such a render may be an
upgrade from the last release, so it must state each value without which an upgrade would cut somebody off. With
backup.restoreTopics, only a Job is applied.
*/}}
{{- define "kaas.isBlind" -}}
{{- if not (or (lookup "apps/v1" "StatefulSet" .Release.Namespace "") (.Values.backup).restoreTopics) }}true{{ end -}}
{{- end -}}

{{/*
The brokers' StatefulSets that this release has in the cluster, as {sets: [object]}. They are found by their release,
because fullnameOverride may have changed their name.
*/}}
{{- define "kaas.installedBrokers" -}}
{{- $sets := list -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $labels := default dict .spec.selector.matchLabels -}}
{{- $brokers := and (eq (get $labels "app.kubernetes.io/component") "broker") (eq (first .spec.template.spec.containers).name "kaas") -}}
{{- if and $brokers (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (not .metadata.deletionTimestamp) -}}
{{- $sets = append $sets (set (pick . "spec" "status") "metadata" (pick .metadata "name" "annotations")) -}}
{{- end -}}
{{- end -}}
{{- dict "sets" $sets | toYaml -}}
{{- end -}}

{{/* Brokers would start as a new cluster on another claim, and the topics of a volume that leaves the pool would fail. */}}
{{- define "kaas.checkClaimChange" -}}
{{- $wanted := dict "data" (list (include "kaas.dataClaim" .) "storage.existingClaim") -}}
{{- if or .Values.storage.controlPlane.enabled .Values.storage.controlPlane.move -}}
{{- $_ := set $wanted "cluster" (list (include "kaas.controlPlaneClaim" . | fromYaml).name "storage.controlPlane.existingClaim") -}}
{{- end -}}
{{- range (include "kaas.pool" . | fromYaml).pool -}}
{{- $_ := set $wanted (printf "vol-%s" .name) (list .claim (printf "existingClaim of %s in storage.pool" (quote .name))) -}}
{{- end -}}
{{- with (.Values.remoteStorage).existingClaim -}}
{{- $_ := set $wanted "remote-storage" (list . "remoteStorage.existingClaim") -}}
{{- end -}}
{{- $allowed := default list .Values.storage.replaceClaims -}}
{{- $extra := list -}}
{{- range .Values.broker.extraVolumes }}{{ $extra = append $extra .name }}{{ end -}}
{{- $replaced := list -}}
{{- range .Previous.releases -}}
{{- range .brokers.volumes -}}
{{- $old := (.persistentVolumeClaim).claimName -}}
{{- with get $wanted .name -}}
{{- if and $old (ne $old (first .)) (not (has $old $allowed)) -}}
{{- $replaced = append $replaced $old }}
This upgrade would replace the volume claim {{ $old }} with {{ first . }}, and the brokers would lose its data. To keep it, set {{ last . }} to {{ $old }}.
{{- end -}}
{{- else -}}
{{- if and $old (hasPrefix "vol-" .name) (not (has $old $allowed)) (not (has .name $extra)) -}}
{{- $replaced = append $replaced $old }}
storage.pool lacks the volume {{ trimPrefix "vol-" .name }}, and the brokers would lose the data of its claim {{ $old }}. Pass your values again.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $replaced }}
Check fullnameOverride and nameOverride too, which name the claims. If the change is intended, add
  --set 'storage.replaceClaims={ {{- join "," (concat $allowed .) -}} }'
{{ end -}}
{{- end -}}

{{/* Records that have left the data volume exist only in the remote store. */}}
{{- define "kaas.checkRemoteChange" -}}
{{- $remote := include "kaas.remoteStorage" . | fromYaml -}}
{{- $new := default (include "kaas.remoteURLIn" .Values.broker.extraEnv) $remote.url -}}
{{- range .Previous.releases -}}
{{- $broker := .brokers.container -}}
{{- $old := include "kaas.remoteURLIn" $broker.env -}}
{{- $secret := ((last (default list $broker.envFrom)).secretRef).name -}}
{{- $change := "" -}}
{{- if ne (include "kaas.remoteLocation" $old) (include "kaas.remoteLocation" $new) -}}
{{- $keep := hasPrefix "valueFrom:" $old | ternary "keep KAAS_REMOTE_STORAGE_URL in broker.extraEnv" (print "set remoteStorage.url to " $old) -}}
{{- $change = printf "%s the remote store, and its records could no longer be read. To keep it, %s" (empty $new | ternary "remove" "change") $keep -}}
{{- else if and (hasPrefix "s3://" $old) $secret (not $remote.existingSecret) (not (has (last $broker.envFrom) (default list $.Values.broker.extraEnvFrom))) -}}
{{- $change = printf "remove the Secret %s from the brokers. If it holds the remote store's credentials, set remoteStorage.existingSecret to %[1]s" $secret -}}
{{- end -}}
{{- if and $old $change (ne $old (toString $remote.replaceUrl)) }}
This upgrade would {{ $change }}
If the change is intended, add
  --set 'remoteStorage.replaceUrl={{ $old }}'
{{ end -}}
{{- end -}}
{{- end -}}

{{/* It takes a container's env. A URL in a Secret or ConfigMap stands as valueFrom:NAME/KEY. */}}
{{- define "kaas.remoteURLIn" -}}
{{- range . }}{{ if eq .name "KAAS_REMOTE_STORAGE_URL" -}}
{{- with or (.valueFrom).secretKeyRef (.valueFrom).configMapKeyRef }}valueFrom:{{ .name }}/{{ .key }}{{ else }}{{ default "" .value }}{{ end -}}
{{- end }}{{ end -}}
{{- end -}}

{{/* remoteLocation is a URL in a form to compare, without the parameters that only affect new objects. */}}
{{- define "kaas.remoteLocation" -}}
{{- $parts := regexSplit "[?&]" . -1 -}}
{{- first $parts | trimSuffix "/" -}}
{{- range rest $parts | sortAlpha -}}
{{- if not (regexMatch "^(encryption|kms_key_id|storage_class)=" .) }} {{ . }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* A broker raises a lower level when it starts, but not beside running brokers. */}}
{{- define "kaas.checkFormatLevel" -}}
{{- $setting := get (include "kaas.properties" . | fromYaml) "kaas.format.level" | default "0" -}}
{{- if not (has $setting (list "0" "5")) }}
Brokers run only at format level 5, and the values ask for {{ $setting }}. Remove broker.formatLevel, and kaas.format.level from broker.config.
{{ end -}}
{{- if and (ne (include "kaas.declaredBrokers" .) "0") (.Capabilities.APIVersions.Has "kaas.rs/v1alpha1/KafkaCluster") -}}
{{- range (include "kaas.installedBrokers" . | fromYaml).sets -}}
{{- $level := lookup "kaas.rs/v1alpha1" "KafkaCluster" $.Release.Namespace .metadata.name | dig "status" "formatLevel" 5 | int -}}
{{- if and (lt $level 5) (or .spec.replicas (.status).replicas) }}
The cluster has format level {{ $level }}, and these brokers run only at level 5. First raise it with the installed chart, and wait until `kubectl get kafkacluster -o wide` shows it:
  helm upgrade {{ $.Release.Name }} INSTALLED_CHART --namespace {{ $.Release.Namespace }} --reuse-values --set broker.formatLevel=5
Or stop all brokers first, and the new ones raise the level:
  kubectl scale --namespace {{ $.Release.Namespace }} statefulset/{{ .metadata.name }} --replicas 0
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
