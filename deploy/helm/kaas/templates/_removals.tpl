{{/*
A protection is removed only by an explicit value, never by a missing one. These checks compare the values with the
previous release, so they also hold for an upgrade from a release whose brokers store no protections.
*/}}

{{/* variablesOf takes a container's env, and gives {NAME: VALUE}. A variable from a Secret or ConfigMap has the value "?". */}}
{{- define "kaas.variablesOf" -}}
{{- $variables := dict -}}
{{- range . }}{{ if or .value .valueFrom }}{{ $_ := set $variables .name (default "?" .value) }}{{ end }}{{ end -}}
{{- toJson $variables -}}
{{- end -}}

{{/* wantedBroker gives the env and args of the brokers' container after this upgrade. */}}
{{- define "kaas.wantedBroker" -}}
{{- $env := concat (include "kaas.environment" . | fromYamlArray) (default list .Values.broker.extraEnv) -}}
{{- dict "env" $env "args" (include "kaas.arguments" . | fromYamlArray) | toJson -}}
{{- end -}}

{{/* protectionsOf takes a broker's container, and gives {acls, listeners: [NAME], tls: [NAME], authentication: [NAME]}. */}}
{{- define "kaas.protectionsOf" -}}
{{- $env := include "kaas.variablesOf" .env | fromYaml -}}
{{- $found := dict "acls" (or $env.KAAS_AUTHORIZATION_TYPE $env.KAAS_AUTHORIZER_CLASS_NAME) "listeners" list "tls" list "authentication" list -}}
{{- range $pair := splitList "," (default "" $env.KAAS_LISTENER_SECURITY_PROTOCOL_MAP) -}}
{{- $name := splitList ":" $pair | first | lower -}}
{{- $clientAuth := default "" $env.KAAS_SSL_CLIENT_AUTH -}}
{{- $override := printf "--override=listener.name.%s.ssl.client.auth=" $name -}}
{{- range $.args }}{{ if hasPrefix $override . }}{{ $clientAuth = trimPrefix $override . }}{{ end }}{{ end -}}
{{- $tls := hasSuffix "SSL" $pair -}}
{{- $has := dict "listeners" true "tls" $tls "authentication" (or (contains ":SASL_" $pair) (and $tls (eq $clientAuth "required"))) -}}
{{- range $key, $is := $has -}}
{{- if and $is (ne $name "port_forward") }}{{ $_ := set $found $key (append (get $found $key) $name) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}

{{/* unconfirmed takes (list BROKER PROTECTIONS), and is not empty if kaas.remove.protections lacks one of them. */}}
{{- define "kaas.unconfirmed" -}}
{{- $allowed := (include "kaas.variablesOf" (first .).env | fromYaml).KAAS_REMOVE_PROTECTIONS | toString | nospace | splitList "," -}}
{{- range last . }}{{ if not (has . $allowed) }}true{{ end }}{{ end -}}
{{- end -}}

{{/* This is the rule by which a broker refuses to start: see docs/security/protections.md. */}}
{{- define "kaas.checkProtections" -}}
{{- range .Previous.releases -}}
{{- $wanted := include "kaas.wantedBroker" $ | fromYaml -}}
{{- $old := include "kaas.protectionsOf" .brokers.container | fromYaml -}}
{{- $new := include "kaas.protectionsOf" $wanted | fromYaml -}}
{{- $lost := list -}}
{{- range $protection := list "tls" "authentication" -}}
{{- $had := get $old $protection -}}
{{- $has := get $new $protection -}}
{{- $allHad := eq (len $had) (len $old.listeners) -}}
{{- range $new.listeners -}}
{{- if and $had (not (has . $has)) (or (not $has) $allHad (has . $had)) }}{{ $lost = append $lost $protection | uniq }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if and $old.acls (not $new.acls) }}{{ $lost = append $lost "acls" }}{{ end -}}
{{- if include "kaas.unconfirmed" (list $wanted $lost) }}
These values would remove these protections from the cluster: {{ join ", " $lost }}. Pass your values again, with --values or, in an upgrade, --reset-then-reuse-values. To remove them on purpose, add
  --set 'broker.config.kaas\.remove\.protections={{ join `\,` $lost }}'
{{ end -}}
{{- end -}}
{{- end -}}

{{/* millis takes (list TEXT UNIT), such as (list "1h30m" 1) or (list "24" 3600000). -1, and what it cannot read, is forever. */}}
{{- define "kaas.millis" -}}
{{- $text := index . 0 | toString | nospace -}}
{{- $units := dict "" (index . 1) "ms" 1 "s" 1000 "m" 60000 "h" 3600000 "d" 86400000 "w" 604800000 -}}
{{- $sum := 0.0 -}}
{{- range regexFindAll "[0-9]+(ms|[smhdw])?" $text -1 -}}
{{- $sum = addf $sum (mulf (regexFind "[0-9]+" .) (get $units (regexFind "[a-z]+" .))) -}}
{{- end -}}
{{- regexMatch "^([0-9]+(ms|[smhdw])?)+$" $text | ternary (minf $sum 1e18) 1e18 | int64 -}}
{{- end -}}

{{/* retentions are the settings whose default can delete data sooner. Of the keys of one, the first that is set wins. */}}
{{- define "kaas.retentions" -}}
- {keys: [log.retention.ms, log.retention.minutes, log.retention.hours], default: 7d}
- {keys: [log.cleaner.delete.retention.ms], default: 1d}
- {keys: [log.cleaner.min.compaction.lag.ms], default: "0"}
- {keys: [offsets.retention.minutes], default: 7d}
- {keys: [kaas.topic.soft.delete.ms], default: "0"}
- {keys: [kaas.remote.delete.delay.ms], default: "0"}
- {keys: [log.cleanup.policy], default: delete, unless: delete}
- {keys: [log.cleaner.enable], default: "true", unless: "(?i)true"}
- {keys: [log.retention.check.interval.ms], default: 5m, unless: "[1-9]"}
{{- end -}}

{{/* retentionIn takes (list RETENTION VARIABLES), and gives the key that wins as {key, value, millis}. */}}
{{- define "kaas.retentionIn" -}}
{{- $found := dict "key" "" "value" (first .).default -}}
{{- range $key := reverse (first .).keys -}}
{{- with get (last $) (include "kaas.variable" $key) }}{{ $found = dict "key" $key "value" . }}{{ end -}}
{{- end -}}
{{- $unit := dig (splitList "." $found.key | last) 1 (dict "minutes" 60000 "hours" 3600000) -}}
{{- set $found "millis" (include "kaas.millis" (list $found.value $unit)) | toJson -}}
{{- end -}}

{{- define "kaas.checkRetention" -}}
{{- range .Previous.releases -}}
{{- $before := include "kaas.variablesOf" .brokers.container.env | fromYaml -}}
{{- $after := include "kaas.variablesOf" (include "kaas.wantedBroker" $ | fromYaml).env | fromYaml -}}
{{- range include "kaas.retentions" $ | fromYamlArray -}}
{{- $old := include "kaas.retentionIn" (list . $before) | fromYaml -}}
{{- $new := include "kaas.retentionIn" (list . $after) | fromYaml -}}
{{- $chosen := and $new.key (ne $new.value (get $before (include "kaas.variable" $new.key))) -}}
{{- $sooner := gt (int64 $old.millis) (int64 $new.millis) -}}
{{- with .unless }}{{ $sooner = not (regexMatch . (toString $old.value)) }}{{ end -}}
{{- if and $old.key (ne $old.key $new.key) (not $chosen) $sooner }}
The brokers have {{ $old.key }}={{ $old.value }}, and without it they would delete data sooner. Pass your values again. To keep it, or with another value to change it, add
  --set-string 'broker.config.{{ replace "." `\.` $old.key }}={{ replace "," `\,` (toString $old.value) }}'
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
