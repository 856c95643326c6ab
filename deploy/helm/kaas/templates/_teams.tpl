{{/*
teams is what the brokers and the operator read. It has the teams of missing namespaces too: their
names must not fall back to the brokers' namespace. The values of an earlier release have no teams.
*/}}
{{- define "kaas.teams" -}}
{{- $teams := list -}}
{{- range .Values.teams -}}
{{- $team := set (omit . "maxBytes") "prefix" (default (printf "%s." .namespace) .prefix) -}}
{{- with include "kaas.teamMaxBytes" . }}{{ $_ := set $team "maxBytes" (int64 .) }}{{ end -}}
{{- $teams = append $teams $team -}}
{{- end -}}
{{- $file := dict "teams" $teams -}}
{{- if $teams -}}
{{- $settings := include "kaas.properties" . | fromYaml -}}
{{- range .Values.broker.extraEnv }}{{ $_ := set $settings (lower .name | replace "_" ".") (default "unknown" .value) }}{{ end -}}
{{- range $key, $value := $settings -}}
{{- if and (hasSuffix "ssl.principal.mapping.rules" $key) (not (has (trim (toString $value)) (list "" "DEFAULT"))) -}}
{{- $_ := set $file "principalMappingRules" true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $file -}}
{{- end -}}

{{/* teamMaxBytes is a team's maxBytes in bytes, and empty if it is missing or no valid size. */}}
{{- define "kaas.teamMaxBytes" -}}
{{- $text := toString .maxBytes -}}
{{- if regexMatch "^[0-9]{1,20}([.][0-9]{1,20})?([eE][+]?[0-9]{1,2}| ?([kMGTP]|[KMGTP]i)?B?)$" $text -}}
{{- $bytes := include "kaas.bytes" (nospace $text) | int64 -}}
{{- if and (ge $bytes 1) (le $bytes 4503599627370496) }}{{ $bytes }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* teamNamespaces are those of the teams as {present, missing}. See kaas.secretNamespaces. */}}
{{- define "kaas.teamNamespaces" -}}
{{- $present := list -}}
{{- $missing := list -}}
{{- $asks := and .Values.teams .Values.rbac.create (lookup "v1" "Namespace" "" "kube-system") -}}
{{- range .Values.teams -}}
{{- if and $asks (ne (dig "status" "phase" "" (lookup "v1" "Namespace" "" .namespace)) "Active") -}}
{{- $missing = append $missing .namespace -}}
{{- else -}}
{{- $present = append $present .namespace -}}
{{- end -}}
{{- end -}}
{{- dict "present" $present "missing" $missing | toYaml -}}
{{- end -}}

{{- define "kaas.checkTeams" -}}
{{- $teams := (include "kaas.teams" . | fromJson).teams -}}
{{- if and $teams (not .Values.authorization.type) }}
teams cannot be kept apart without authorization. Set authorization.type=simple.
{{ end -}}
{{- if and $teams (eq (get .Values.broker.config "allow.everyone.if.no.acl.found" | toString | trim | lower) "true") }}
broker.config: allow.everyone.if.no.acl.found would open the topics of each team to the others. Remove it.
{{ end -}}
{{- range .Values.teams -}}
{{- if not (or (kindIs "invalid" .maxBytes) (include "kaas.teamMaxBytes" .)) }}
teams: maxBytes of {{ .namespace }} is {{ toString .maxBytes | quote }}. Write a size from 1 byte to 4Pi, such as 10Gi or 500G, or remove the key for no limit.
{{ end -}}
{{- end -}}
{{- $namespaces := dict .Release.Namespace true -}}
{{- $prefixes := list -}}
{{- range $team := $teams -}}
{{- if hasKey $namespaces .namespace }}
teams: the namespace {{ .namespace }} belongs to the brokers, or to another team. Give each team its own.
{{ end -}}
{{- $_ := set $namespaces .namespace true -}}
{{- $prefixes = append $prefixes .prefix -}}
{{- if or (gt (len .prefix) 100) (not (regexMatch "^([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])*[a-z0-9]([-a-z0-9]*[a-z0-9])?([.]|-+)$" .prefix)) }}
teams: {{ quote .prefix }} is no prefix. Write the start of a Kubernetes name that ends in '.' or '-', in at most 100 characters.
{{ end -}}
{{- range $.Values.authorization.superUsers -}}
{{- if hasPrefix $team.prefix (trimPrefix "User:" . | trimPrefix "CN=") }}
authorization.superUsers: the team {{ $team.namespace }} could declare {{ . }}. Choose a name outside of its prefix.
{{ end -}}
{{- end -}}
{{- end -}}
{{- $before := "" -}}
{{- range sortAlpha $prefixes -}}
{{- if and $before (hasPrefix $before .) }}
teams: the prefix {{ . }} begins with {{ $before }}, so two teams would own its names. Change one of them.
{{ end -}}
{{- $before = . -}}
{{- end -}}
{{- end -}}

{{/* teamRules are the part of each account's Role that it needs in a team's namespace. */}}
{{- define "kaas.teamRules" -}}
brokers:
  - {apiGroups: [kaas.rs], resources: [kafkatopics], verbs: [list, watch, create, patch, delete]}
  - {apiGroups: [kaas.rs], resources: [kafkausers], verbs: [list, watch, create]}
  - {apiGroups: [kaas.rs], resources: [kafkatopics/status, kafkausers/status], verbs: [patch]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
operator:
  - {apiGroups: [kaas.rs], resources: [kafkausers], verbs: [get, list, watch]}
  - {apiGroups: [kaas.rs], resources: [kafkausers/status], verbs: [patch]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, delete]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
backup:
  - {apiGroups: [kaas.rs], resources: [kafkatopics, kafkausers], verbs: [list]}
backupSecrets:
  - {apiGroups: [""], resources: [secrets], verbs: [list]}
{{- end -}}
