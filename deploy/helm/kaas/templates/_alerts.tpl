{{/* A threshold is the number in a last comparison with < or >. */}}
{{- define "kaas.thresholdPattern" -}}
([<>]) [0-9.]+$
{{- end -}}

{{/*
seriesSelectors gives the matchers of PromQL for this release's series, as {brokers, operator, canary}. The PodMonitors and OTLP
name a job after the release. Any other scrape is known only by its pods.
*/}}
{{- define "kaas.seriesSelectors" -}}
{{- $values := .Values.observability -}}
{{- $namespace := .Release.Namespace -}}
{{- $brokers := include "kaas.fullname" . -}}
{{- $operator := include "kaas.operatorName" . -}}
{{- $own := dict "brokers" (printf `job="%s/%s"` $namespace $brokers) "operator" (printf `job="%s/%s"` $namespace $operator) -}}
{{- if not (or $values.podMonitor.enabled $values.otlp.metrics.endpoint) -}}
{{- $own = dict "brokers" (printf `namespace=%q, pod=~"%s-[0-9]+"` $namespace $brokers) "operator" (include "kaas.podsSelector" (list . $operator)) -}}
{{- end -}}
{{- $canary := include "kaas.canaryName" . -}}
{{- $_ := set $own "canary" (ternary (printf `job="%s/%s"` $namespace $canary) (include "kaas.podsSelector" (list . $canary)) (eq true $values.podMonitor.enabled)) -}}
{{- merge dict (default dict $values.selectors) $own | toYaml -}}
{{- end -}}

{{/* podsSelector takes (list $ DEPLOYMENT). Kubernetes cuts the name of such a pod to 58 characters, before its random part. */}}
{{- define "kaas.podsSelector" -}}
{{- $pods := printf "%s[a-z0-9]*-?[a-z0-9]{5}" (printf "%s-" (index . 1) | trunc 58) -}}
{{- printf `namespace=%q, pod=~%q` (index . 0).Release.Namespace $pods -}}
{{- end -}}

{{/* limitQuery takes (list QUERY SELECTORS), and adds to each metric the matchers of its source. */}}
{{- define "kaas.limitQuery" -}}
{{- $query := index . 0 -}}
{{- $metrics := dict "brokers" `kaas_\w+` "operator" `leader_election_\w+|controller_runtime_\w+` "recorded" `kaas:[\w:]+` -}}
{{- range $source := list "brokers" "operator" "recorded" -}}
{{- $matchers := get (index $ 1) $source | replace "$" "$$" -}}
{{- $query = regexReplaceAll (printf `\b(%s)(?:\{([^}]*)\})?` (get $metrics $source)) $query (printf "${1}{%s, ${2}}" $matchers) -}}
{{- end -}}
{{- replace ", }" "}" $query -}}
{{- end -}}

{{/* ruleFile takes (list $ CANARY), and gives the groups of rules/kaas.yaml, with those of the canary if CANARY is true. */}}
{{- define "kaas.ruleFile" -}}
{{- $files := (index . 0).Files -}}
{{- $groups := ($files.Get "rules/kaas.yaml" | fromYaml).groups -}}
{{- if index . 1 }}{{ $groups = concat $groups ($files.Get "rules/canary.yaml" | fromYaml).groups }}{{ end -}}
{{- dict "groups" $groups | toYaml -}}
{{- end -}}

{{/* rules is ruleFile for this release alone, with the changes of observability.alerts. */}}
{{- define "kaas.rules" -}}
{{- $values := .Values.observability.alerts -}}
{{- $file := include "kaas.ruleFile" (list . (.Values.canary).enabled) | replace "runbook_url: docs/" (print "runbook_url: " (include "kaas.manual" .)) | fromYaml -}}
{{- $release := printf "%s/%s" .Release.Namespace (include "kaas.fullname" .) -}}
{{- $selectors := set (include "kaas.seriesSelectors" . | fromYaml) "recorded" (printf "kaas_release=%q" $release) -}}
{{- range $group := $file.groups -}}
{{- $rules := list -}}
{{- $sources := ternary (merge (dict "brokers" $selectors.canary) $selectors) $selectors (eq .name "kaas.canary") -}}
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
{{- $none := "max by (job, namespace) (kaas_controller) unless on (job, namespace) kaas_backup_last_timestamp_seconds" -}}
{{- $_ := set $rule "expr" (printf "(%s)\nor %s" $none .expr) -}}
{{- end -}}
{{- $_ := set $rule "expr" (include "kaas.limitQuery" (list .expr $sources)) -}}
{{- $_ := set $rule "labels" (merge (dict "kaas_release" $release) (default dict .labels)) -}}
{{- if ne $change.enabled false }}{{ $rules = append $rules $rule }}{{ end -}}
{{- end -}}
{{- $_ := set $group "rules" $rules -}}
{{- end -}}
{{- toYaml $file -}}
{{- end -}}

{{/* dashboard is dashboards/kaas.json for this release alone. Grafana keeps one dashboard for each uid. */}}
{{- define "kaas.dashboard" -}}
{{- $release := printf "%s/%s" .Release.Namespace (include "kaas.fullname" .) -}}
{{- $matchers := (include "kaas.seriesSelectors" . | fromYaml).brokers | toJson | trimPrefix `"` | trimSuffix `"` -}}
{{- $dashboard := .Files.Get "dashboards/kaas.json" | replace `job=~\"$job\", namespace=~\"$namespace\"` $matchers | mustFromJson -}}
{{- range $dashboard.links }}{{ $_ := set . "url" (print (include "kaas.manual" $) (trimPrefix "docs/" .url)) }}{{ end -}}
{{- /* Grafana would look for a path on its own server. */ -}}
{{- if not .Values.manualURL }}{{ $_ := set $dashboard "links" list }}{{ end -}}
{{- $variables := list -}}
{{- range $dashboard.templating.list }}{{ if not (has .name (list "namespace" "job")) }}{{ $variables = append $variables . }}{{ end }}{{ end -}}
{{- $_ := set $dashboard.templating "list" $variables -}}
{{- $_ := set $dashboard "uid" (printf "kaas-%s" (sha256sum $release | trunc 16)) -}}
{{- set $dashboard "title" (printf "kaas %s" $release) | toJson -}}
{{- end -}}

{{- define "kaas.checkAlerts" -}}
{{- $expressions := dict -}}
{{- range (include "kaas.ruleFile" (list . true) | fromYaml).groups -}}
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
