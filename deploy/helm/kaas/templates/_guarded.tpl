{{/*
These values protect data, access or credentials, and no broker stores them. One rule holds for all: if the previous
release has such a value, the new values must have it too, even if it is empty or the default. So the default of each
in values.yaml is null.
*/}}

{{/* statedValues are the guarded values that no object shows. The brokers' StatefulSet has them in an annotation. */}}
{{- define "kaas.statedValues" -}}
{{- dict "policies" .Values.networkPolicy.enabled "metricsPeers" .Values.networkPolicy.metricsPeers "admissionPolicy" .Values.topics.admissionPolicy | toJson -}}
{{- end -}}

{{/* statedValuesOf takes (list RELEASE TEAMS). v0.0.10 has no such annotation, but its NetworkPolicy tells enough. */}}
{{- define "kaas.statedValuesOf" -}}
{{- $release := first . -}}
{{- $stated := dict "policies" (hasKey $release "NetworkPolicy") -}}
{{- range ($release.NetworkPolicy).ingress -}}
{{- if and .ports (eq (toString (first .ports).port) "8080") (ne (toJson .from) (include "kaas.allButTeams" (last $))) -}}
{{- $_ := set $stated "metricsPeers" .from -}}
{{- end -}}
{{- end -}}
{{- dig "annotations" "kaas.rs/stated-values" (toJson $stated) $release.brokers -}}
{{- end -}}

{{/*
guardedValues takes (list $ RELEASE), and gives {PATH: [PREVIOUS, DEFAULT]}. PREVIOUS is empty if the default takes
nothing away.
*/}}
{{- define "kaas.guardedValues" -}}
{{- $root := first . -}}
{{- $release := last . -}}
{{- $broker := include "kaas.variablesOf" $release.brokers.container.env | fromYaml -}}
{{- $wanted := include "kaas.variablesOf" (include "kaas.wantedBroker" $root | fromYaml).env | fromYaml -}}
{{- $teams := list -}}
{{- range (dig "ConfigMap" "data" "teams.json" "{}" $release | fromJson).teams }}{{ $teams = append $teams .namespace }}{{ end -}}
{{- $stated := include "kaas.statedValuesOf" (list $release $teams) | fromJson -}}
{{- $keep := default "0" $broker.KAAS_KEEP_DELETED -}}
{{- $guarded := dict
  "broker.clusterID" (list (and (not $wanted.KAAS_CLUSTER_ID) $broker.KAAS_CLUSTER_ID) `""`)
  "mirrors.allowedNetworks" (list (and (not $wanted.KAAS_MIRROR_ALLOWED_NETWORKS) $broker.KAAS_MIRROR_ALLOWED_NETWORKS) "[]")
  "mirrors.secrets" (list $broker.KAAS_MIRROR_SECRETS "[]")
  "networkPolicy.enabled" (list (and (not (include "kaas.hasNetworkPolicies" $root)) $stated.policies) "false")
  "networkPolicy.metricsPeers" (list (and $stated.metricsPeers (toJson $stated.metricsPeers)) "[]")
  "operator.enabled" (list (and (not $broker.KAAS_OPERATOR) "false") "true")
  "portForward.enabled" (list (and (not (contains "PORT_FORWARD:" (toString $broker.KAAS_LISTENERS))) "false") "true")
  "teams" (list $teams "[]")
  "topics.admissionPolicy" (list $stated.admissionPolicy "false")
  "topics.gitWins" (list $broker.KAAS_GIT_WINS "false")
  "topics.keepDeleted" (list (and (gt (include "kaas.millis" (list $keep 1) | int64) 86400000) $keep) "24h")
  "users.allowClusterAccess" (list (and $broker.KAAS_RESTRICT_USERS "false") "true") -}}
{{- with $release.Deployment -}}
{{- $operator := include "kaas.variablesOf" .container.env | fromYaml -}}
{{- $overlap := default "1h" $operator.KAAS_PASSWORD_OVERLAP -}}
{{- $_ := merge $guarded (dict
  "operator.clientsCa.existingSecret" (list $operator.KAAS_CLIENTS_CA_SECRET `""`)
  "operator.clusterCa.existingSecret" (list $operator.KAAS_CLUSTER_CA_SECRET `""`)
  "operator.passwordOverlap" (list (and (lt (include "kaas.millis" (list $overlap 1) | int64) 3600000) $overlap) "1h")
  "operator.secretPrefix" (list $operator.KAAS_SECRET_PREFIX `""`)
  "users.secretNamespaces" (list $operator.KAAS_SECRET_NAMESPACES "[]")) -}}
{{- end -}}
{{- with $release.CronJob -}}
{{- $_ := set $guarded "backup.schedule" (list (quote .schedule) `""`) -}}
{{- if ($root.Values.backup).schedule -}}
{{- $_ := merge $guarded (include "kaas.guardedBackupValues" (list $root .container.args) | fromJson) -}}
{{- end -}}
{{- end -}}
{{- toJson $guarded -}}
{{- end -}}

{{/* guardedBackupValues takes (list $ ARGUMENTS) of the previous CronJob. Without any --keep flag, it keeps every backup. */}}
{{- define "kaas.guardedBackupValues" -}}
{{- $flags := join " " (last .) -}}
{{- $host := regexFind "--host [^ ]+" $flags | trimPrefix "--host " -}}
{{- $guarded := dict
  "backup.exportSecrets" (list (and (has "--skip-secrets" (last .)) "false") "true")
  "backup.host" (list (and (ne $host (include "kaas.backup" (first .) | fromYaml).host) $host) `""`) -}}
{{- range $period, $default := dict "last" "0" "hourly" "0" "daily" "7" "weekly" "4" "monthly" "0" "within" "48h" -}}
{{- $old := regexFind (printf "--keep-%s [^ ]+" $period) $flags | splitList " " | last -}}
{{- $more := and $old (gt (include "kaas.millis" (list $old 1) | int64) (include "kaas.millis" (list $default 1) | int64)) -}}
{{- $keepsAll := and (not (contains "--keep-" $flags)) (has $period (list "daily" "weekly")) -}}
{{- $_ := set $guarded (print "backup.keep." $period) (list (or (and $more $old) (and $keepsAll "0")) $default) -}}
{{- end -}}
{{- toJson $guarded -}}
{{- end -}}

{{/*
guardedFields takes (list RELEASE LISTENER), one of kaas.listeners, and gives the same for the fields of that listener.
Annotations and a class can be all that keeps a load balancer off the internet.
*/}}
{{- define "kaas.guardedFields" -}}
{{- $listener := last . -}}
{{- $guarded := dict -}}
{{- range ((first .).KafkaCluster).listeners -}}
{{- if eq .name $listener.name -}}
{{- $old := default dict .configuration -}}
{{- if and (eq .type "loadbalancer") (eq $listener.type "loadbalancer") -}}
{{- $annotated := false -}}
{{- range $old.brokers }}{{ $annotated = or $annotated .annotations }}{{ end -}}
{{- $guarded = dict
  "configuration.bootstrap.annotations" (list ($old.bootstrap).annotations "{}")
  "configuration.brokers" (list $annotated "[]")
  "configuration.class" (list $old.class `""`)
  "configuration.loadBalancerSourceRanges" (list $old.loadBalancerSourceRanges "[]")
  "configuration.perBrokerAnnotationsTemplate" (list $old.perBrokerAnnotationsTemplate "{}") -}}
{{- end -}}
{{- if and $listener.tls (not $listener.configuration.brokerCertChainAndKey) (not $listener.configuration.issuerRef) -}}
{{- $_ := set $guarded "configuration.brokerCertChainAndKey" (list $old.brokerCertChainAndKey "{}") -}}
{{- $_ = set $guarded "configuration.issuerRef" (list $old.issuerRef "{}") -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $guarded -}}
{{- end -}}

{{/* lacks takes (list VALUES PATH). */}}
{{- define "kaas.lacks" -}}
{{- $value := first . -}}
{{- range splitList "." (last .) }}{{ $value = index (default dict $value) . }}{{ end -}}
{{- if kindIs "invalid" $value }}true{{ end -}}
{{- end -}}

{{- define "kaas.checkMissingValues" -}}
{{- range $release := .Previous.releases -}}
{{- range $path, $value := include "kaas.guardedValues" (list $ $release) | fromJson -}}
{{- if and (first $value) (include "kaas.lacks" (list $.Values.AsMap $path)) }}
The release has {{ $path }}: {{ first $value }}, and these values lack it. Pass your values again. To give it up, set it to {{ last $value }}.
{{ end -}}
{{- end -}}
{{- range $given := $.Values.listeners -}}
{{- if ne .enabled false -}}
{{- range $path, $value := include "kaas.guardedFields" (list $release (include "kaas.listener" (list $ .) | fromYaml)) | fromJson -}}
{{- if and (first $value) (include "kaas.lacks" (list $given $path)) }}
The listener {{ $given.name }} has {{ $path }}, and these values lack it. Pass your values again. To give it up, set it to {{ last $value }}.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
