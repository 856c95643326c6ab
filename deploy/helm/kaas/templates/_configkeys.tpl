{{/* A broker only warns of a variable that it does not know, so the keys of broker.config are checked here. */}}
{{- define "kaas.checkConfigKeys" -}}
{{- $known := .Files.Get "broker-keys.yaml" | fromYaml -}}
{{- $keys := concat $known.keys $known.ignored -}}
{{- /* These are no keys of a broker, but their variables have an effect. */ -}}
{{- $variables := list "authorization.type" "bootstrap.server" "config" "flush.interval.messages" "metric.export.interval" "service" -}}
{{- range $keys }}{{ $variables = append $variables (trimPrefix "kaas." .) }}{{ end -}}
{{- range $key, $_ := .Values.broker.config -}}
{{- if hasPrefix "listener.name." $key -}}
{{- include "kaas.checkListenerKey" (list $ $key $known.keys) -}}
{{- else -}}
{{- /* Spellings that give the same variable are the same key. */ -}}
{{- $spelled := $key | trimPrefix "kaas." | replace "-" "." -}}
{{- $found := has $spelled $variables -}}
{{- range $known.prefixes }}{{ $found = or $found (hasPrefix . $spelled) }}{{ end -}}
{{- if not $found }}
broker.config: {{ $key }} is not a key of a broker. {{ include "kaas.keyAdvice" (list $key $keys "") }}
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* checkListenerKey takes (list $ KEY KEYS) for listener.name.LISTENER.KEY or listener.name.LISTENER.MECHANISM.KEY. */}}
{{- define "kaas.checkListenerKey" -}}
{{- $key := index . 1 -}}
{{- $names := list -}}
{{- range (index . 0).Values.listeners }}{{ $names = append $names (toString .name) }}{{ end -}}
{{- $scope := printf "^listener[.]name[.](%s|port[.-]forward)[.]((gssapi|oauthbearer|plain|scram[.-]sha[.-][0-9]+)[.])?" (join "|" $names) -}}
{{- $prefix := regexFind $scope $key -}}
{{- $base := trimPrefix $prefix $key -}}
{{- if not $prefix }}
broker.config: {{ $key }} names no listener. The listeners are {{ join ", " $names }}.
{{ else if not (has $base (index . 2)) }}
broker.config: {{ $key }} is not a key of a listener. {{ include "kaas.keyAdvice" (list $base (index . 2) $prefix) }}
{{ end -}}
{{- end -}}

{{/* keyAdvice takes (list KEY KEYS PREFIX). The key of a topic often differs from the broker's by "log.". */}}
{{- define "kaas.keyAdvice" -}}
{{- $ofBroker := printf "log.%s" (index . 0) -}}
{{- $nearest := ternary $ofBroker (include "kaas.nearest" .) (has $ofBroker (index . 1)) -}}
{{- if $nearest }}Did you mean {{ index . 2 }}{{ $nearest }}?{{ else }}Remove it; broker-keys.yaml in the chart lists the keys.{{ end -}}
{{- end -}}
