{{/* properties are Kafka's, by name: the values that have a name of their own, then broker.config over them. */}}
{{- define "kaas.properties" -}}
{{- with .Values.broker -}}
{{- $named := dict
  "auto.create.topics.enable" .autoCreateTopics.enabled
  "num.partitions" .autoCreateTopics.numPartitions
  "message.max.bytes" .maxMessageBytes
  "log.flush.interval.messages" .flushIntervalMessages
  "kaas.address.settle.ms" 35000
  "kaas.shutdown.timeout.ms" (mul 1000 (sub .terminationGracePeriodSeconds 5))
  "kaas.fsync.max.latency.ms" .fsyncMaxLatencyMs -}}
{{- /* A default of the chart would hide from the brokers that the value has vanished. */ -}}
{{- if not (kindIs "invalid" .retentionCheckIntervalSeconds) -}}
{{- $_ := set $named "log.retention.check.interval.ms" (mul 1000 .retentionCheckIntervalSeconds) -}}
{{- end -}}
{{- with .clusterID }}{{ $_ := set $named "kaas.cluster.id" . }}{{ end -}}
{{- with .formatLevel }}{{ $_ := set $named "kaas.format.level" . }}{{ end -}}
{{- with $.Values.auth.sslPrincipalMappingRules }}{{ $_ := set $named "ssl.principal.mapping.rules" . }}{{ end -}}
{{- with ($.Values.mirrors).allowedNetworks }}{{ $_ := set $named "kaas.mirror.allowed.networks" (join "," .) }}{{ end -}}
{{- /* As text, because fromYaml makes a float of each number. */ -}}
{{- range $key, $value := mergeOverwrite $named .config }}{{ $_ := set $named $key (include "kaas.text" $value) }}{{ end -}}
{{- toYaml $named -}}
{{- end -}}
{{- end -}}

{{/* text writes a number as people do: Helm reads 1048588 as 1.048588e+06. */}}
{{- define "kaas.text" -}}
{{- if and (kindIs "float64" .) (eq (floor .) .) -}}
{{- int64 . -}}
{{- else -}}
{{- toString . -}}
{{- end -}}
{{- end -}}

{{/* The chart's own variables of a broker. Kubernetes puts POD_NAME into those that follow it. */}}
{{- define "kaas.environment" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: KAAS_CLUSTER_NAME
  value: {{ include "kaas.fullname" . | quote }}
{{- if ne .Values.operator.enabled false }}
- name: KAAS_OPERATOR
  value: "true"
{{- end }}
{{- with .Values.manualURL }}
- name: KAAS_MANUAL_URL
  value: {{ quote . }}
{{- end }}
- name: KAAS_DATA_DIR
  value: {{ .Values.storage.mountPath }}
{{- if .Values.storage.controlPlane.enabled }}
- name: KAAS_CLUSTER_DIR
  value: {{ .Values.storage.controlPlane.mountPath }}
{{- end }}
{{- with include "kaas.logDirs" . }}
- name: KAAS_LOG_DIRS
  value: {{ quote . }}
{{- end }}
{{- include "kaas.remoteVariables" . }}
{{ include "kaas.listenerVariables" . }}
{{- with .Values.authorization }}
{{- if .type }}
- name: KAAS_AUTHORIZATION_TYPE
  value: {{ .type | quote }}
{{- end }}
{{- if .superUsers }}
- name: KAAS_SUPER_USERS
  value: {{ join ";" .superUsers | quote }}
{{- end }}
{{- end }}
{{- with include "kaas.defaultConnection" . }}
- name: KAAS_DEFAULT_CONNECTION
  value: {{ quote . }}
{{- end }}
{{- /* Brokers call each other by IP address, because DNS caches keep that of a replaced pod. POD_IP is left to extraEnv. */}}
- name: PEER_POD_IP
  valueFrom:
    fieldRef:
      fieldPath: status.podIP
- name: KAAS_PEER_LISTENER
  value: "[$(PEER_POD_IP)]:{{ include "kaas.peerPort" . }}"
{{- with (.Values.broker.rack).topologyKey }}
- name: KAAS_RACK_LABEL
  value: {{ quote . }}
- name: NODE_NAME
  valueFrom:
    fieldRef:
      fieldPath: spec.nodeName
{{- end }}
{{- if not .Values.broker.readinessGate }}
- name: KAAS_READINESS_GATE
  value: "false"
{{- end }}
- name: KAAS_HEALTH_ADDR
  value: ":8080"
{{- if not (hasKey .Values.broker.config "kaas.health.remote.access") }}
- name: KAAS_HEALTH_REMOTE_ACCESS
  value: {{ include "kaas.metricsPeers" . | empty | ternary "probes" "metrics" }}
{{- end }}
- name: KAAS_KEEP_DELETED
  value: {{ include "kaas.keepDeleted" . | quote }}
{{- with .Values.storage.takeOverFrom }}
- name: KAAS_TAKE_OVER_FROM
  value: {{ quote . }}
{{- end }}
{{- if .Values.topics.gitWins }}
- name: KAAS_GIT_WINS
  value: "true"
{{- end }}
{{- if include "kaas.restrictsUsers" . }}
- name: KAAS_RESTRICT_USERS
  value: "true"
{{- end }}
{{- if (.Values.users).allowUnenforcedACLs }}
- name: KAAS_ALLOW_UNENFORCED_ACLS
  value: "true"
{{- end }}
{{- with (.Values.mirrors).secrets }}
- name: KAAS_MIRROR_SECRETS
  value: {{ join "," . | quote }}
{{- end }}
{{- with .Values.admin.argocd }}
{{- if .enabled }}
- name: KAAS_ARGOCD_APPLICATION
  value: {{ default $.Release.Name .applicationName | quote }}
- name: KAAS_ARGOCD_COMPARE_OPTIONS
  value: {{ .compareOptions | quote }}
- name: KAAS_ARGOCD_SYNC_OPTIONS
  value: {{ .syncOptions | quote }}
{{- with .trackingLabel }}
- name: KAAS_ARGOCD_TRACKING_LABEL
  value: {{ quote . }}
{{- end }}
{{- with .installationID }}
- name: KAAS_ARGOCD_INSTALLATION_ID
  value: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}
- name: KAAS_LOG_LEVEL
  value: {{ .Values.observability.logs.level }}
- name: KAAS_LOG_FORMAT
  value: {{ .Values.observability.logs.format }}
{{- include "kaas.telemetryVariables" . }}
{{- $secrets := include "kaas.secretConfig" . | fromYaml }}
{{- range $key, $value := include "kaas.properties" . | fromYaml }}
{{- if hasKey $secrets $key }}
- name: {{ include "kaas.variable" $key }}
  valueFrom:
    secretKeyRef: {name: {{ include "kaas.fullname" $ }}-config, key: {{ quote $key }}}
{{- else if not (hasPrefix "listener.name." $key) }}
- name: {{ include "kaas.variable" $key }}
  value: {{ quote $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* variable is that of a key. A listener's key is an argument, which can refer to its variable. */}}
{{- define "kaas.variable" -}}
{{ if not (hasPrefix "listener.name." .) }}KAAS_{{ end }}{{ trimPrefix "kaas." . | upper | replace "." "_" | replace "-" "_" }}
{{- end -}}

{{- define "kaas.keepDeleted" -}}
{{- kindIs "invalid" .Values.topics.keepDeleted | ternary "24h" .Values.topics.keepDeleted -}}
{{- end -}}

{{/* Without an endpoint there is nothing to say, and OTEL_… of broker.extraEnv can say it. */}}
{{- define "kaas.telemetryVariables" -}}
{{- with .Values.observability.otlp -}}
{{- if .metrics.endpoint }}
- name: OTEL_EXPORTER_OTLP_METRICS_ENDPOINT
  value: {{ .metrics.endpoint | quote }}
- name: KAAS_METRIC_EXPORT_INTERVAL
  value: {{ .metrics.exportInterval | quote }}
{{- end }}
{{- if .traces.endpoint }}
- name: OTEL_EXPORTER_OTLP_TRACES_ENDPOINT
  value: {{ .traces.endpoint | quote }}
- name: OTEL_TRACES_SAMPLER_ARG
  value: {{ include "kaas.text" .traces.samplingRatio | quote }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* The values of an earlier release, as with --reuse-values, have no users. */}}
{{- define "kaas.restrictsUsers" -}}
{{- if eq (toString (.Values.users).allowClusterAccess) "false" -}}
{{- if not .Values.authorization.type -}}
{{- fail "users.allowClusterAccess=false has no effect without authorization. Set authorization.type=simple." -}}
{{- end -}}
true
{{- end -}}
{{- end -}}
