{{/* A threshold is the number in a last comparison with < or >. */}}
{{- define "kaas.thresholdPattern" -}}
([<>]) [0-9.]+$
{{- end -}}

{{/* rules is rules/kaas.yaml with the changes of observability.alerts. */}}
{{- define "kaas.rules" -}}
{{- $values := .Values.observability.alerts -}}
{{- $file := .Files.Get "rules/kaas.yaml" | fromYaml -}}
{{- range $group := $file.groups -}}
{{- $rules := list -}}
{{- range $rule := .rules -}}
{{- $change := get (default dict $values.rules) (default "" .alert) | default dict -}}
{{- if .alert -}}
{{- $_ := set $rule "labels" (merge dict (default dict $change.labels) (default dict $values.ruleLabels) .labels) -}}
{{- end -}}
{{- with $change.for }}{{ $_ := set $rule "for" . }}{{ end -}}
{{- if hasKey $change "threshold" -}}
{{- $comparison := printf "${1} %s" (include "kaas.text" $change.threshold) -}}
{{- $_ := set $rule "expr" (regexReplaceAll (include "kaas.thresholdPattern" $) .expr $comparison) -}}
{{- end -}}
{{- /* Only the chart knows that a cluster without any backup should have one. */ -}}
{{- if and (eq (default "" .alert) "KaasBackupOld") ($.Values.backup).schedule -}}
{{- $none := printf "max by (job, namespace) (kaas_controller{namespace=%q}) unless on (job, namespace) kaas_backup_last_timestamp_seconds" $.Release.Namespace -}}
{{- $_ := set $rule "expr" (printf "(%s)\nor %s" $none .expr) -}}
{{- end -}}
{{- if ne $change.enabled false }}{{ $rules = append $rules $rule }}{{ end -}}
{{- end -}}
{{- $_ := set $group "rules" $rules -}}
{{- end -}}
{{- toYaml $file -}}
{{- end -}}

{{- define "kaas.checkAlerts" -}}
{{- $expressions := dict -}}
{{- range (.Files.Get "rules/kaas.yaml" | fromYaml).groups -}}
{{- range .rules }}{{ if .alert }}{{ $_ := set $expressions .alert .expr }}{{ end }}{{ end -}}
{{- end -}}
{{- $names := keys $expressions | sortAlpha -}}
{{- range $name, $change := .Values.observability.alerts.rules -}}
{{- $expression := get $expressions $name -}}
{{- if not $expression }}
observability.alerts.rules: there is no alert {{ $name }}.
{{- with include "kaas.nearest" (list $name $names) }} Did you mean {{ . }}?{{ else }} The alerts are {{ join ", " $names }}.{{ end }}
{{ else if and (hasKey $change "threshold") (not (regexMatch (include "kaas.thresholdPattern" $) $expression)) }}
observability.alerts.rules.{{ $name }} has no threshold. Remove it; "for" delays the alert.
{{ end -}}
{{- end -}}
{{- end -}}
