{{/* problems lists all that is wrong with the values, each with what to do, as {problems: [text]}. */}}
{{- define "kaas.problems" -}}
{{- $_ := set . "Previous" (include "kaas.previous" . | fromJson) -}}
{{- $problems := list -}}
{{- range $check := list "Refusals" "Numbers" "UnknownClaim" "Protections" "Retention" "MissingValues" "Principals" "UnenforcedACLs" "FormatLevel" "Peers" "Names" "Storage" "ClaimChange" "Claims" "Selector" "IPFamily" "MountPaths" "ControlPlane" "Pool" "Autoscaling" "Listeners" "InternalServices" "Authorization" "Broker" "ConfigKeys" "ClaimAnnotations" "Alerts" "Operator" "Teams" "Mirrors" "RemoteStorage" "RemoteChange" "Backup" "ArgoCD" "Telemetry" "Neighbor" -}}
{{- range splitList "\n\n" (include (printf "kaas.check%s" $check) $ | trim) -}}
{{- with trim . }}{{ $problems = append $problems . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- dict "problems" $problems | toYaml -}}
{{- end -}}

{{/* Each check writes its problems with an empty line between them. It finds kaas.previous in .Previous. */}}

{{- define "kaas.checkRefusals" -}}
{{- if eq .Values.enabled false }}
enabled=false has no effect here. Give this dependency `condition: {{ .Chart.Name }}.enabled` in the parent's Chart.yaml.
{{ end -}}
{{- range $path, $advice := include "kaas.refusals" . | fromYaml -}}
{{- $at := $.Values -}}
{{- range splitList "." $path -}}
{{- $at = ternary (get (default dict $at) .) nil (kindIs "map" $at) -}}
{{- end -}}
{{- if not (or (kindIs "invalid" $at) (eq (toString $at) "")) }}
{{ $path }}: {{ $advice }}.
{{ end -}}
{{- end -}}
{{- end -}}

{{/* Helm reads the numbers of a file as floats, which have lost digits from 2^53 on. */}}
{{- define "kaas.checkNumbers" -}}
{{- range $key, $value := omit .Values.AsMap "global" }}{{ include "kaas.checkNumber" (list $key $value) }}{{ end -}}
{{- end -}}

{{/* checkNumber takes (list PATH VALUE). Only broker.config keeps a whole number of --set exactly. */}}
{{- define "kaas.checkNumber" -}}
{{- $at := index . 0 -}}
{{- $value := index . 1 -}}
{{- $isConfig := hasPrefix "broker.config." $at -}}
{{- if kindIs "map" $value -}}
{{- range $key, $inner := $value }}{{ include "kaas.checkNumber" (list (printf "%s.%s" $at $key) $inner) }}{{ end -}}
{{- else if kindIs "slice" $value -}}
{{- range $i, $inner := $value }}{{ include "kaas.checkNumber" (list (printf "%s[%d]" $at $i) $inner) }}{{ end -}}
{{- else if or (kindIs "float64" $value) (and (kindIs "int64" $value) (not $isConfig)) -}}
{{- if or (ge (float64 $value) 9007199254740992.0) (le (float64 $value) -9007199254740992.0) }}
{{ $at }}: Helm cannot keep a number this large exactly. {{ if $isConfig }}Put it in quotes, as in "9223372036854775807"{{ else }}Use a smaller one{{ end }}.
{{ end -}}
{{- end -}}
{{- end -}}

{{- define "kaas.checkStorage" -}}
{{- $count := int (include "kaas.maxBrokers" .) -}}
{{- $shared := eq (include "kaas.accessMode" .) "ReadWriteMany" -}}
{{- with .Values.storage -}}
{{- if and (gt $count 1) (not (or $shared .accessMode)) }}
{{ if include "kaas.autoscaling" $ }}autoscaling.maxReplicas{{ else }}broker.replicaCount{{ end }}={{ $count }} needs a volume that all brokers can mount. Add one of these:
  --set storage.className=nfs-csi           your StorageClass that can do ReadWriteMany; brokers run on any node
  --set storage.accessMode=ReadWriteOnce    all brokers on one node, to try kaas on kind or minikube
{{ end -}}
{{- range $key, $size := dict "storage.size" .size "storage.controlPlane.size" .controlPlane.size -}}
{{- include "kaas.checkSize" (list $key $size) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "kaas.checkMountPaths" -}}
{{- $taken := list "/vols" "/tls" "/trust" "/client" "/client-ca" "/addresses" "/kaas" "/kaas-operator" -}}
{{- range $key, $volume := dict "storage" .Values.storage "storage.controlPlane" .Values.storage.controlPlane -}}
{{- $path := printf "%s/" $volume.mountPath -}}
{{- range $taken -}}
{{- if or (hasPrefix (printf "%s/" .) $path) (hasPrefix $path .) }}
{{ $key }}.mountPath: {{ $volume.mountPath }} overlaps {{ . }}. Choose another path.
{{ end -}}
{{- end -}}
{{- $taken = append $taken $volume.mountPath -}}
{{- end -}}
{{- with $remote := (include "kaas.remoteStorage" . | fromYaml).mountPath -}}
{{- range $taken -}}
{{- if or (hasPrefix (printf "%s/" .) (printf "%s/" $remote)) (hasPrefix (printf "%s/" $remote) .) }}
remoteStorage.url: {{ $remote }} overlaps {{ . }}. Choose another path.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* It takes (list KEY SIZE). */}}
{{- define "kaas.checkSize" -}}
{{- $size := toString (index . 1) -}}
{{- if regexMatch "^[0-9.]+$" $size }}
{{ index . 0 }}: {{ quote $size }} has no unit. Write {{ $size }}Gi for {{ $size }} GiB.
{{ else if not (regexMatch "^[0-9]+([.][0-9]+)?([KMGTPE]i|[kMGTPE])$" $size) }}
{{ index . 0 }}: {{ quote $size }} is no size. Write it like 10Gi.
{{ end -}}
{{- end -}}

{{- define "kaas.checkListeners" -}}
{{- $names := list -}}
{{- $ports := dict "8080" "the health server" -}}
{{- if ne .Values.portForward.enabled false -}}
{{- range until (int (include "kaas.maxBrokers" .)) -}}
{{- $_ := set $ports (toString (add . (int $.Values.portForward.port))) "portForward" -}}
{{- end -}}
{{- end -}}
{{- $peerPort := include "kaas.peerPort" . -}}
{{- with get $ports $peerPort }}
broker.peerPort {{ $peerPort }} is taken by {{ . }}. Choose another one.
{{ end -}}
{{- $_ := set $ports $peerPort "the connections between brokers (broker.peerPort)" -}}
{{- range $i, $listener := .Values.listeners -}}
{{- if ne .enabled false -}}
{{- $at := printf "listeners[%d]" $i -}}
{{- if not (and .name .port) }}
{{ $at }} needs a name and a port. --set listeners[{{ $i }}].… replaces the whole list: write it in a values file.
{{ else -}}
{{- $port := toString (int .port) -}}
{{- if not (regexMatch "^[a-z0-9]{1,11}$" .name) }}
{{ $at }}.name is {{ quote .name }}: use 1 to 11 lower-case letters and digits.
{{ else if has .name (list "peers" "health") }}
{{ $at }}.name is {{ quote .name }}, which kaas uses itself: choose another one.
{{ end -}}
{{- if has .name $names }}
{{ $at }}: two listeners are named {{ quote .name }}. Give each a name of its own.
{{ end -}}
{{- with get $ports $port }}
{{ $at }}.port {{ $port }} is taken by {{ . }}. Choose another one.
{{ end -}}
{{- $names = append $names .name -}}
{{- $_ := set $ports $port (printf "the listener %s" .name) -}}
{{- end -}}
{{- include "kaas.checkListenerType" (list $ $at .) -}}
{{- include "kaas.checkLogin" (list $ $at .) -}}
{{- end -}}
{{- end -}}
{{- if not (include "kaas.listeners" . | fromYaml).listeners }}
No listener is on, so no client could connect. Leave one in listeners without enabled=false.
{{ end -}}
{{- end -}}

{{- define "kaas.checkBroker" -}}
{{- $keep := include "kaas.keepDeleted" . -}}
{{- if not (regexMatch "^(0|([0-9]+(h|m|s))+)$" $keep) }}
topics.keepDeleted: {{ quote $keep }} is no time. Write hours, minutes or seconds, such as 24h, or 0.
{{ end -}}
{{- with .Values.image.digest -}}
{{- if not (regexMatch "^sha256:[0-9a-f]{64}$" .) }}
image.digest: {{ quote . }} is no digest. Write sha256: and 64 digits, as the registry shows it.
{{ end -}}
{{- end -}}
{{- with .Values.broker -}}
{{- if lt (int .terminationGracePeriodSeconds) 30 }}
broker.terminationGracePeriodSeconds={{ int .terminationGracePeriodSeconds }} kills brokers while they hand over their partitions. Set it to 30 or more.
{{ end -}}
{{- $own := dict
  "listeners" "listeners" "advertised.listeners" "listeners" "listener.security.protocol.map" "listeners"
  "kaas.log.level" "observability.logs.level" "kaas.log.format" "observability.logs.format"
  "kaas.data.dir" "storage" "kaas.cluster.dir" "storage.controlPlane" "log.dir" "storage" "log.dirs" "storage" "kaas.log.dirs" "storage.pool"
  "kaas.remote.storage.url" "remoteStorage.url" "kaas.remote.cache.bytes" "remoteStorage.cacheSize"
  "authorizer.class.name" "authorization.type" "super.users" "authorization.superUsers"
  "node.id" "broker.replicaCount" "broker.id" "broker.replicaCount" "kaas.cluster.node.id" "broker.replicaCount" -}}
{{- range $key, $_ := .config -}}
{{- with get $own $key }}
broker.config: {{ $key }} is set by the chart. Remove it and set {{ . }}.
{{ end -}}
{{- end -}}
{{- if and (.rack).topologyKey (hasKey .config "broker.rack") }}
broker.config: broker.rack would hide the rack from broker.rack.topologyKey. Remove one of them.
{{ end -}}
{{- $names := list -}}
{{- range include "kaas.environment" $ | fromYamlArray -}}
{{- $names = append $names .name -}}
{{- end -}}
{{- range .extraEnv -}}
{{- if has .name $names }}
broker.extraEnv: {{ .name }} is set by the chart. Remove it; broker.config takes every property of the broker.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "kaas.checkArgoCD" -}}
{{- with .Values.admin.argocd -}}
{{- if and .enabled .trackingLabel (not (regexMatch "^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$" .applicationName)) }}
admin.argocd.applicationName: {{ quote .applicationName }} cannot be the value of trackingLabel. Use up to 63 letters, digits, '.', '_' and '-'.
{{ end -}}
{{- end -}}
{{- end -}}

{{- define "kaas.checkTelemetry" -}}
{{- with .Values.observability.otlp -}}
{{- range $key := list "metrics" "traces" -}}
{{- with (get $.Values.observability.otlp $key).endpoint -}}
{{- if not (regexMatch "^https?://[^/]+" .) }}
observability.otlp.{{ $key }}.endpoint: {{ quote . }} is no URL. Write it like http://collector.monitoring:{{ ternary 4317 4318 (eq $key "traces") }}.
{{ end -}}
{{- end -}}
{{- end -}}
{{- if not (regexMatch "^([0-9]+(h|m|s))+$" .metrics.exportInterval) }}
observability.otlp.metrics.exportInterval: {{ quote .metrics.exportInterval }} is no time. Write seconds or minutes, such as 30s.
{{ end -}}
{{- end -}}
{{- end -}}

{{/* Whoever installs may create this Role, so may read it. It is there once in a namespace, whatever the release's name. */}}
{{- define "kaas.checkNeighbor" -}}
{{- if .Values.rbac.create -}}
{{- with lookup "rbac.authorization.k8s.io/v1" "Role" .Release.Namespace "kaas-broker" -}}
{{- $other := dig "metadata" "annotations" "meta.helm.sh/release-name" $.Release.Name . -}}
{{- if ne $other $.Release.Name }}
The namespace {{ $.Release.Namespace }} has a kaas already, the release {{ $other }}. Two would share the KafkaTopic resources of the namespace. Install this one into another:
  --namespace {{ $.Release.Name }} --create-namespace
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
