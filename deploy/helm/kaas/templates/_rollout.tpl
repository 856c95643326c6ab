{{/* settleSeconds is kaas.address.settle.ms, which may have units, as in 1m30s. */}}
{{- define "kaas.settleSeconds" -}}
{{- $text := get (include "kaas.properties" . | fromYaml) "kaas.address.settle.ms" | include "kaas.text" | nospace -}}
{{- $units := dict "" 0.001 "ms" 0.001 "s" 1 "m" 60 "h" 3600 "d" 86400 -}}
{{- $seconds := 0 -}}
{{- range regexFindAll "[0-9.]+[a-z]*" $text -1 -}}
{{- $seconds = addf $seconds (mulf (regexFind "[0-9.]+" .) (get $units (regexFind "[a-z]+" .))) -}}
{{- end -}}
{{- ceil $seconds | int -}}
{{- end -}}

{{/*
rolloutMinutes is a timeout for replacing all brokers. Each may use its whole grace period, gets a minute to start,
and then stays unready. With rbac.create=false, Kubernetes may wait for minReadySeconds once more.
*/}}
{{- define "kaas.rolloutMinutes" -}}
{{- $broker := .Values.broker -}}
{{- $count := max (include "kaas.maxBrokers" .) (default 0 (include "kaas.scale" . | fromYaml).replicas) -}}
{{- $start := 60 -}}
{{- $unready := max $broker.minReadySeconds (include "kaas.settleSeconds" .) -}}
{{- $each := add $broker.terminationGracePeriodSeconds $start $unready (ternary 0 $broker.minReadySeconds .Values.rbac.create) -}}
{{- divf (mul $count $each) 60 | ceil | int -}}
{{- end -}}

{{/* rolloutNotes is a paragraph of NOTES.txt, or nothing if Helm's default of five minutes is enough. */}}
{{- define "kaas.rolloutNotes" -}}
{{- $minutes := int (include "kaas.rolloutMinutes" .) -}}
{{- if gt $minutes 5 }}

An upgrade replaces one broker at a time, which can take longer than the 5 minutes that Helm and Flux wait by default.
For an upgrade or a rollback, give Helm's --wait and `kubectl rollout status` the flag --timeout {{ $minutes }}m.
In a HelmRelease of Flux, set spec.timeout: {{ $minutes }}m.
{{- end -}}
{{- end -}}
