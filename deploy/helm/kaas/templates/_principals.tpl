{{/*
These checks concern who may authenticate, under which principal, and with which access. As in _removals.tpl, a missing
value changes none of that.
*/}}

{{/* overridesOf takes a broker's args, and gives {KEY: VALUE}. */}}
{{- define "kaas.overridesOf" -}}
{{- $overrides := dict -}}
{{- range . -}}
{{- $pair := trimPrefix "--override=" . | splitn "=" 2 -}}
{{- $_ := set $overrides $pair._0 $pair._1 -}}
{{- end -}}
{{- toJson $overrides -}}
{{- end -}}

{{/*
principalKeys takes a type of authentication, and gives the settings that decide who a client is, and for how long. Each
has its default, the field of a listener's authentication that sets it, and the value of that field that gives it up.
*/}}
{{- define "kaas.principalKeys" -}}
{{- if eq . "tls" }}
ssl.principal.mapping.rules: {default: DEFAULT}
{{- else if . }}
connections.max.reauth.ms: {default: "0", field: maxSecondsWithoutReauthentication, none: 0}
{{- end }}
{{- if eq . "oauth" }}
sasl.oauthbearer.sub.claim.name: {default: sub, field: userNameClaim, none: ""}
sasl.oauthbearer.scope.claim.name: {default: scope, field: groupsClaim, none: ""}
kaas.sasl.oauthbearer.principal.prefixes: {default: "", field: userNamePrefix, none: ""}
kaas.sasl.oauthbearer.fallback.claim.name: {default: "", field: fallbackUserNameClaim, none: ""}
kaas.sasl.oauthbearer.fallback.prefix: {default: "", field: fallbackUserNamePrefix, none: ""}
kaas.sasl.oauthbearer.jwks.ca.files: {default: "", field: tlsTrustedCertificates, none: []}
{{- end }}
{{- end -}}

{{/* settingOf takes (list BROKER LISTENER KEY), and gives the setting that wins on that listener as {key, value}, or {}. */}}
{{- define "kaas.settingOf" -}}
{{- $broker := index . 0 -}}
{{- $key := index . 2 -}}
{{- $found := dict -}}
{{- range $broker.env -}}
{{- if eq .name (include "kaas.variable" $key) }}{{ $found = dict "key" $key "value" (.valueFrom | empty | ternary .value "?") }}{{ end -}}
{{- end -}}
{{- $overrides := include "kaas.overridesOf" $broker.args | fromYaml -}}
{{- range $prefix := list "" "oauthbearer." -}}
{{- $own := printf "listener.name.%s.%s%s" (index $ 1) $prefix $key -}}
{{- if hasKey $overrides $own }}{{ $found = dict "key" $own "value" (get $overrides $own) }}{{ end -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}

{{/* Under another name, a client would lose its ACLs, or get those of another principal. */}}
{{- define "kaas.checkPrincipals" -}}
{{- range $release := .Previous.releases -}}
{{- $installed := .brokers.container -}}
{{- $wanted := include "kaas.wantedBroker" $ | fromYaml -}}
{{- range $listener := (include "kaas.listeners" $ | fromYaml).listeners -}}
{{- range $key, $setting := include "kaas.principalKeys" .login | fromYaml -}}
{{- $old := include "kaas.settingOf" (list $installed $listener.name $key) | fromYaml -}}
{{- $new := include "kaas.settingOf" (list $wanted $listener.name $key) | fromYaml -}}
{{- $vanished := or (not $new) (and (eq $new.key $key) (ne (toString $old.key) $key)) -}}
{{- $stated := and .field (not (include "kaas.lacks" (list $listener.authentication .field))) -}}
{{- if and $old.value $vanished (not $stated) (ne $old.value (dig "value" .default $new)) }}
The listener {{ $listener.name }} has {{ $key }}={{ $old.value }}, and without it its clients would be authenticated differently. Pass your values again. To give it up,
{{- if .field }} set its authentication.{{ .field }} to {{ toJson .none }}.{{ else }} add
  --set-string 'broker.config.{{ replace "." `\.` $old.key }}={{ dig "value" .default $new | replace "," `\,` }}'
{{- end }}
{{ end -}}
{{- end -}}
{{- include "kaas.checkClientCa" (list $release.brokers $listener) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* checkClientCa takes (list PREVIOUS-BROKERS LISTENER). Without its clientCa, a listener trusts the operator's CA instead. */}}
{{- define "kaas.checkClientCa" -}}
{{- $brokers := first . -}}
{{- $listener := last . -}}
{{- if and (eq $listener.login "tls") (not $listener.authentication.clientCa) -}}
{{- range $brokers.volumes -}}
{{- if eq .name (print "client-ca-" $listener.name) -}}
{{- $secret := or (.secret).secretName (first .projected.sources).secret.name -}}
{{- if ne $secret (print $brokers.name "-clients-ca-cert") }}
The listener {{ $listener.name }} trusts the CA in the Secret {{ $secret }}, and these values lack its clientCa. Pass your values again. To trust only the operator's CA, give it authentication.clientCa: {secretName: {{ $listener.clientCa.secretName }}}.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Without an authorizer, brokers withhold the credentials of each KafkaUser with ACLs. That must not surprise its clients. */}}
{{- define "kaas.checkUnenforcedACLs" -}}
{{- if and (ne .Values.operator.enabled false) (kindIs "invalid" (.Values.users).allowUnenforcedACLs) -}}
{{- $protections := include "kaas.wantedBroker" . | fromYaml | include "kaas.protectionsOf" | fromYaml -}}
{{- if and $protections.authentication (not $protections.acls) -}}
{{- $cutOff := "" -}}
{{- if include "kaas.isBlind" . -}}
{{- $cutOff = "each KafkaUser with ACLs" -}}
{{- else if .Capabilities.APIVersions.Has "kaas.rs/v1alpha1/KafkaUser" -}}
{{- range (lookup "kaas.rs/v1alpha1" "KafkaUser" .Release.Namespace "").items -}}
{{- if and (hasKey (default dict .spec) "authorization") (.status).secret (.status).username -}}
{{- $cutOff = printf "each KafkaUser with ACLs, such as %s," .metadata.name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $cutOff }}
The brokers enforce no ACLs, so {{ . }} would be cut off. Set authorization.type=simple, or keep one of these values:
  --set users.allowUnenforcedACLs=false   such users get no access
  --set users.allowUnenforcedACLs=true    they may do everything
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
