{{/* warnings are about values that install, but do not have their full effect. */}}
{{- define "kaas.warnings" -}}
{{- $remote := include "kaas.remoteStorage" . | fromYaml -}}
{{- $caches := dig "kaas.tail.cache.bytes" "32Mi" .Values.broker.config | include "kaas.bytes" | int64 -}}
{{- if ne (dig "kaas.journal.enable" true .Values.broker.config | toString) "false" -}}
{{- $caches = add $caches (dig "kaas.journal.buffer.bytes" "32Mi" .Values.broker.config | include "kaas.bytes") -}}
{{- end -}}
{{- if $remote.url }}{{ $caches = add $caches (include "kaas.bytes" $remote.cacheSize) }}{{ end -}}
{{- $allowed := div (((.Values.broker.resources).limits).memory | default 0 | include "kaas.bytes") 2 -}}
{{- if and $allowed (gt $caches $allowed) -}}
WARNING: remoteStorage.cacheSize, kaas.tail.cache.bytes and kaas.journal.buffer.bytes add up to {{ div $caches 1048576 }}Mi. Brokers reduce them to {{ div $allowed 1048576 }}Mi, half of their memory limit. Lower them, or raise broker.resources.limits.memory.

{{ end -}}
{{- if and $remote.url (eq $remote.url (toString $remote.replaceUrl)) -}}
WARNING: remoteStorage.replaceUrl names the current store, so Helm would accept an upgrade that removes it. Clear replaceUrl now.

{{ end -}}
{{- range (include "kaas.secretNamespaces" . | fromYaml).missing -}}
WARNING: the namespace {{ . }} of users.secretNamespaces does not exist or is being deleted, so it gets no Secrets. Create it and run `helm upgrade` with your values.

{{ end -}}
{{- range (include "kaas.teamNamespaces" . | fromYaml).missing -}}
WARNING: the namespace {{ . }} of teams does not exist or is being deleted, so kaas cannot read it. Create it and run `helm upgrade` with your values.

{{ end -}}
{{- range $team := .Values.teams -}}
{{- with include "kaas.teamMaxBytes" . }}{{ if lt (int64 .) 1048576 -}}
WARNING: maxBytes of the team {{ $team.namespace }} is only {{ . }} bytes. Add a unit, as in 10Gi.

{{ end }}{{ end -}}
{{- end -}}
{{- $logins := false -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners }}{{ $logins = or $logins .login }}{{ end -}}
{{- if and $logins (not .Values.authorization.type) -}}
WARNING: every authenticated client may do everything, and a KafkaUser with ACLs is not ready. Set authorization.type=simple.

{{ end -}}
{{- if and .Values.teams (include "kaas.metricsPeers" .) (not (include "kaas.hasNetworkPolicies" .)) -}}
WARNING: port 8080 of the brokers shows each team the topics and groups of all others. Set networkPolicy.enabled=true, or close that port with a policy of your own.

{{ end -}}
{{- end -}}

{{/* bytes is the number that a Kubernetes quantity stands for, such as 1.5Gi, 500M or 1e9, or a broker's size, such as 64MiB. */}}
{{- define "kaas.bytes" -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 -}}
{{- $text := toString . | trimSuffix "B" -}}
{{- $unit := regexFind "([KMGTPE]i|[mkMGTPE])$" $text -}}
{{- mulf (trimSuffix $unit $text) (dig $unit 1 $units) | int64 -}}
{{- end -}}
