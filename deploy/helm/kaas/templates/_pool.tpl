{{/*
pool lists the volumes beside the data volume, as {pool: [{name, at, claim, existing, size, mode, class, annotations}]}. Their
class and access mode are those of the data volume where they have none of their own.
*/}}
{{- define "kaas.pool" -}}
{{- $pool := list -}}
{{- range $i, $_ := .Values.storage.pool -}}
{{- if and .name (ne .name "default") -}}
{{- $claim := default (printf "%s-vol-%s" (include "kaas.fullname" $) .name) .existingClaim -}}
{{- $pool = append $pool (dict
  "name" .name "at" (printf "storage.pool[%d]" $i) "claim" $claim "existing" (not (not .existingClaim)) "size" .size "annotations" .annotations
  "mode" (include "kaas.modeOfClaim" (list $ $claim . (include "kaas.accessMode" $)))
  "class" (include "kaas.classOfClaim" (list $ $claim . (include "kaas.className" $)))) -}}
{{- end -}}
{{- end -}}
{{- dict "pool" $pool | toYaml -}}
{{- end -}}

{{/* logDirs is the pool as KAAS_LOG_DIRS has it: NAME=PATH, then labels and words, separated by colons. */}}
{{- define "kaas.logDirs" -}}
{{- $all := list -}}
{{- range .Values.storage.pool -}}
{{- $parts := list (ternary "default" (printf "%s=/vols/%s" .name .name) (eq .name "default")) -}}
{{- range $key, $value := .labels -}}
{{- $parts = append $parts (printf "%s=%s" $key (include "kaas.text" $value)) -}}
{{- end -}}
{{- if eq .defaultEligible false -}}
{{- $parts = append $parts "reserved" -}}
{{- end -}}
{{- if .cordoned -}}
{{- $parts = append $parts "cordoned" -}}
{{- end -}}
{{- if or (gt (len $parts) 1) (ne .name "default") -}}
{{- $all = append $all (join ":" $parts) -}}
{{- end -}}
{{- end -}}
{{- join "," $all -}}
{{- end -}}

{{- define "kaas.checkPool" -}}
{{- $names := list -}}
{{- $claims := list (include "kaas.dataClaim" .) -}}
{{- range $i, $volume := .Values.storage.pool -}}
{{- $at := printf "storage.pool[%d]" $i -}}
{{- if not .name }}
{{ $at }} needs a name. --set storage.pool[{{ $i }}].… replaces the whole list: write it in a values file.
{{ else -}}
{{- if or (eq .name "cluster") (not (regexMatch "^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$" .name)) }}
{{ $at }}.name: {{ quote .name }} is not possible. Use 1 to 40 lower-case letters, digits and '-', but not "cluster".
{{ end -}}
{{- if has .name $names }}
{{ $at }}: two volumes are named {{ quote .name }}. Give each a name of its own.
{{ end -}}
{{- $names = append $names .name -}}
{{- if eq .name "default" -}}
{{- range $key := list "size" "className" "accessMode" "existingClaim" "annotations" -}}
{{- if get $volume $key }}
{{ $at }}.{{ $key }}: "default" is the data volume. Set storage.{{ $key }}, and here only labels, defaultEligible and cordoned.
{{ end -}}
{{- end -}}
{{- else if and (not .size) (not .existingClaim) }}
{{ $at }}: the volume {{ quote .name }} needs a size, such as 100Gi.
{{ else if .size -}}
{{- include "kaas.checkSize" (list (printf "%s.size" $at) .size) -}}
{{- end -}}
{{- $label := "[A-Za-z0-9]([A-Za-z0-9_./-]{0,61}[A-Za-z0-9])?" -}}
{{- range $key, $value := .labels -}}
{{- if not (regexMatch (printf "^%s=%s$" $label $label) (printf "%s=%s" $key (include "kaas.text" $value))) }}
{{ $at }}.labels: {{ $key }}={{ $value }} is not possible. Each side has 1 to 63 letters, digits, '.', '_', '/' and '-', and no sign at its ends.
{{ end -}}
{{- end -}}
{{- if .accessModes }}
{{ $at }}.accessModes: set accessMode, one word.
{{ end -}}
{{- with .existingClaim -}}
{{- if has . $claims }}
{{ $at }}.existingClaim: two volumes use the claim {{ . }}. Give each a claim of its own.
{{ end -}}
{{- $claims = append $claims . -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range (include "kaas.pool" . | fromYaml).pool -}}
{{- if and (gt (int (include "kaas.maxBrokers" $)) 1) (ne .mode "ReadWriteMany") (eq (include "kaas.accessMode" $) "ReadWriteMany") }}
storage.pool: only one node can mount the volume {{ quote .name }}, and brokers run on several. Set its className to a StorageClass that can do ReadWriteMany.
{{ end -}}
{{- end -}}
{{- end -}}
