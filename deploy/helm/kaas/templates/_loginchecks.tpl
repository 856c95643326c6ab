{{/* checkLogin takes (list $ PATH LISTENER) and checks how clients of that listener connect and log in. */}}
{{- define "kaas.checkLogin" -}}
{{- $root := index . 0 -}}
{{- $at := index . 1 -}}
{{- with index . 2 -}}
{{- $login := include "kaas.login" . -}}
{{- $readable := splitList "," (toString (get $root.Values.broker.config "kaas.sasl.plaintext.mechanisms")) -}}
{{- $sources := pick (include "kaas.listener" (list $root .) | fromYaml).configuration "brokerCertChainAndKey" "issuerRef" -}}
{{- if gt (len $sources) 1 }}
{{ $at }}.configuration: issuerRef and brokerCertChainAndKey exclude each other. Keep one of them.
{{ else if and $sources (not .tls) }}
{{ $at }}.configuration.{{ keys $sources | first }} has no effect without TLS. Set {{ $at }}.tls=true.
{{ end -}}
{{- if and (eq $login "tls") (not .authentication.clientCa) (eq $root.Values.operator.enabled false) }}
{{ $at }}.authentication.type=tls needs a CA, and the operator is off. Name a Secret with ca.crt in {{ $at }}.authentication.clientCa.secretName.
{{ end -}}
{{- if and ((.authentication).clientCa).trustOperatorCa (eq $root.Values.operator.enabled false) }}
{{ $at }}.authentication.clientCa.trustOperatorCa needs the operator. Set operator.enabled=true, or remove it.
{{ end -}}
{{- if and .tls (not $sources.brokerCertChainAndKey) (eq $root.Values.operator.enabled false) }}
{{ $at }}.tls=true needs a certificate, and the operator is off. Put it into a Secret:
  kubectl create secret tls kaas-tls --namespace {{ $root.Release.Namespace }} --cert FILE --key FILE
and name that: {{ $at }}.configuration.brokerCertChainAndKey.secretName=kaas-tls.
{{ end -}}
{{- if not (or (has $login (list "" "tls")) (hasKey (include "kaas.mechanisms" . | fromYaml) $login)) }}
{{ $at }}.authentication.type {{ quote $login }} is not supported. Use scram-sha-512, scram-sha-256, plain, tls, oauth or none.
{{ else -}}
{{- if and (eq $login "tls") (not .tls) }}
{{ $at }}.authentication.type=tls needs {{ $at }}.tls=true: clients show their certificates there.
{{ else if and (eq $login "plain") (not .tls) (not (has "PLAIN" $readable)) }}
{{ $at }}: clients would send their passwords unencrypted. Set tls=true, or authentication.type=scram-sha-512.
{{ else if and (eq $login "oauth") (not .tls) (not (has "OAUTHBEARER" $readable)) }}
{{ $at }}: clients would send their tokens unencrypted. Set tls=true.
{{ end -}}
{{- if and (eq $login "oauth") (not (kindIs "bool" .authentication.checkAudience)) (not .authentication.clientId) (not (include "kaas.configuredAudience" (list $root .))) }}
{{ $at }}.authentication needs an audience: set checkAudience=true, and clientId to the aud of the tokens for Kafka. checkAudience=false also accepts the issuer's tokens for other services.
{{ end -}}
{{- include "kaas.checkLoginFields" (list $at $login (default dict .authentication)) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* checkLoginFields takes (list PATH LOGIN AUTHENTICATION). A field without effect could be one that protects something. */}}
{{- define "kaas.checkLoginFields" -}}
{{- $at := index . 0 -}}
{{- $login := index . 1 -}}
{{- $fields := list "type" -}}
{{- if eq $login "tls" -}}
{{- $fields = append $fields "clientCa" -}}
{{- else if $login -}}
{{- $fields = append $fields "maxSecondsWithoutReauthentication" -}}
{{- end -}}
{{- if eq $login "oauth" -}}
{{- $fields = concat $fields (list "validIssuerUri" "jwksEndpointUri" "checkAudience" "clientId" "userNameClaim" "userNamePrefix" "fallbackUserNameClaim" "fallbackUserNamePrefix" "groupsClaim" "jwksRefreshSeconds" "serverBearerTokenLocation" "tlsTrustedCertificates") -}}
{{- end -}}
{{- with index . 2 -}}
{{- range $key, $_ := . -}}
{{- if not (has $key $fields) }}
{{ $at }}.authentication.{{ $key }} is not supported with type {{ default "none" $login }}. Remove it. Supported are: {{ join ", " $fields }}.
{{ end -}}
{{- end -}}
{{- if eq $login "oauth" -}}
{{- range $key := list "validIssuerUri" "jwksEndpointUri" -}}
{{- if not (get (index $ 2) $key) }}
{{ $at }}.authentication.{{ $key }} is missing. The issuer shows it at its address, under /.well-known/openid-configuration.
{{ end -}}
{{- end -}}
{{- if ne (empty .clientId) (not .checkAudience) }}
{{ $at }}.authentication: set both checkAudience=true and clientId, and only tokens for that audience count. Or set checkAudience=false alone.
{{ end -}}
{{- if and .fallbackUserNamePrefix (not .fallbackUserNameClaim) }}
{{ $at }}.authentication.fallbackUserNamePrefix has no effect without fallbackUserNameClaim.
{{ end -}}
{{- range $i, $secret := .tlsTrustedCertificates -}}
{{- if eq (empty .secretName) (empty .path) }}
{{ $at }}.authentication.tlsTrustedCertificates[{{ $i }}] needs secretName, and certificate if that is not ca.crt. For a file in the broker's pod, set path instead.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "kaas.checkAuthorization" -}}
{{- with .Values.authorization -}}
{{- if not (has .type (list "" "simple")) }}
authorization.type: {{ quote .type }} is not supported. Use simple, or leave it empty to allow everything.
{{ end -}}
{{- if and .type (eq $.Values.auth.enabled false) }}
auth.enabled=false makes every client anonymous, so no user's rules apply. Set authorization.type="", too.
{{ end -}}
{{- if and .superUsers (not .type) }}
authorization.superUsers has no effect without authorization. Set authorization.type=simple, too.
{{ end -}}
{{- range .superUsers -}}
{{- if not (regexMatch "^[A-Za-z]+:[^;]+$" .) }}
authorization.superUsers: {{ quote . }} is no principal. Write User:{{ . }}.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
