{{/* login is how clients of one element of listeners log in: authentication.type, empty for not at all. */}}
{{- define "kaas.login" -}}
{{- $type := dig "type" "none" (default dict .authentication) | toString | lower -}}
{{- if eq $type "mtls" }}tls{{ else if ne $type "none" }}{{ $type }}{{ end -}}
{{- end -}}

{{/* mechanisms are Kafka's names for the logins that use SASL. The owner of the data has a SCRAM password only. */}}
{{- define "kaas.mechanisms" -}}
scram-sha-512: SCRAM-SHA-512
scram-sha-256: SCRAM-SHA-256
plain: PLAIN,SCRAM-SHA-512
oauth: OAUTHBEARER
{{- end -}}

{{- define "kaas.protocol" -}}
{{- if not (has (include "kaas.login" .) (list "" "tls")) }}SASL_{{ ternary "SSL" "PLAINTEXT" (eq .tls true) -}}
{{- else }}{{ ternary "SSL" "PLAINTEXT" (eq .tls true) }}{{ end -}}
{{- end -}}

{{/* loginRequired is "true" when the first listener wants a login. Then port-forward is no way around it. */}}
{{- define "kaas.loginRequired" -}}
{{- with (include "kaas.listeners" . | fromYaml).listeners }}{{ ne (first .).login "" }}{{ end -}}
{{- end -}}

{{/*
certificate takes (list $ LISTENER) and names the Secret with the brokers' certificate, and the keys in it. trusted is
the key that clients in the chart's pods trust: only the operator's Secret is sure to have a CA.
*/}}
{{- define "kaas.certificate" -}}
{{- $config := (index . 1).configuration -}}
{{- $name := printf "%s-%s" (include "kaas.fullname" (index . 0)) (index . 1).name -}}
{{- $own := default dict $config.brokerCertChainAndKey -}}
{{- $certificate := default "tls.crt" $own.certificate -}}
secret: {{ $own.secretName | default (printf "%s-%s" $name (empty $config.issuerRef | ternary "tls" "issued")) | quote }}
certificate: {{ quote $certificate }}
key: {{ default "tls.key" $own.key | quote }}
trusted: {{ or $own $config.issuerRef | empty | ternary "ca.crt" $certificate | quote }}
{{- end -}}

{{/* listenerSettings are Kafka's properties that hold for one of kaas.listeners. */}}
{{- define "kaas.listenerSettings" -}}
{{- $login := .login -}}
{{- $settings := dict -}}
{{- if .tls -}}
{{- $_ := set $settings "kaas.ssl.certificate.file" (printf "/tls/%s/%s" .name .certificate) -}}
{{- $_ := set $settings "kaas.ssl.key.file" (printf "/tls/%s/%s" .name .key) -}}
{{- end -}}
{{- if .clientCa -}}
{{- $_ := set $settings "ssl.client.auth" "required" -}}
{{- /* The two keys have one effect. But brokers store that they have the first, and so notice a vanished clientCa. */ -}}
{{- if .authentication.clientCa }}{{ $_ := set $settings "kaas.ssl.client.ca.file" "" }}{{ end -}}
{{- $key := ternary "kaas.ssl.client.ca.file" "ssl.truststore.location" .ownClientCa -}}
{{- $_ := set $settings $key (printf "/client-ca/%s%s" .name (empty .clientCa.trustOperatorCa | ternary "/ca.crt" "")) -}}
{{- end -}}
{{- with .configuration.maxConnections }}{{ $_ := set $settings "max.connections" . }}{{ end -}}
{{- with .configuration.maxConnectionCreationRate }}{{ $_ := set $settings "max.connection.creation.rate" . }}{{ end -}}
{{- with get (include "kaas.mechanisms" . | fromYaml) $login -}}
{{- $_ := set $settings "sasl.enabled.mechanisms" . -}}
{{- end -}}
{{- if eq $login "oauth" -}}
{{- $_ := mergeOverwrite $settings (include "kaas.tokenSettings" . | fromYaml) -}}
{{- end -}}
{{- with .authentication -}}
{{- with .maxSecondsWithoutReauthentication -}}
{{- $_ := set $settings "connections.max.reauth.ms" (mul 1000 . | toString) -}}
{{- end -}}
{{- end -}}
{{- toYaml $settings -}}
{{- end -}}

{{/* tokenSettings are those of a listener with the login oauth. Strimzi's paths to claims begin with "$.". */}}
{{- define "kaas.tokenSettings" -}}
{{- $name := .name -}}
{{- with .authentication -}}
sasl.oauthbearer.expected.issuer: {{ .validIssuerUri | quote }}
sasl.oauthbearer.jwks.endpoint.url: {{ .jwksEndpointUri | quote }}
{{- if .checkAudience }}
sasl.oauthbearer.expected.audience: {{ .clientId | quote }}
{{- end }}
{{- with .userNameClaim }}
sasl.oauthbearer.sub.claim.name: {{ trimPrefix "$." . | quote }}
{{- end }}
{{- with .fallbackUserNameClaim }}
kaas.sasl.oauthbearer.fallback.claim.name: {{ trimPrefix "$." . | quote }}
{{- end }}
{{- with .fallbackUserNamePrefix }}
kaas.sasl.oauthbearer.fallback.prefix: {{ . | quote }}
{{- end }}
{{- with .groupsClaim }}
sasl.oauthbearer.scope.claim.name: {{ trimPrefix "$." . | quote }}
{{- end }}
{{- with .userNamePrefix }}
kaas.sasl.oauthbearer.principal.prefixes: {{ . | quote }}
{{- end }}
{{- with .jwksRefreshSeconds }}
sasl.oauthbearer.jwks.endpoint.refresh.ms: {{ mul 1000 . | quote }}
{{- end }}
{{- with .serverBearerTokenLocation }}
kaas.sasl.oauthbearer.jwks.token.files: {{ . | quote }}
{{- end }}
{{- $files := list }}
{{- range $i, $ca := .tlsTrustedCertificates }}
{{- $files = append $files (.path | default (printf "/trust/%s-%d/%s" $name $i (default "ca.crt" .certificate))) }}
{{- end }}
{{- if and $files (hasPrefix "https:" (lower .jwksEndpointUri)) }}
kaas.sasl.oauthbearer.jwks.ca.files: {{ join ";" $files | quote }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* configuredAudience takes (list $ LISTENER) and is "true" where broker.config says which audiences it accepts. */}}
{{- define "kaas.configuredAudience" -}}
{{- $own := printf "listener.name.%s." (index . 1).name -}}
{{- range $key, $_ := (index . 0).Values.broker.config -}}
{{- $base := lower $key | trimPrefix $own | trimPrefix "oauthbearer." -}}
{{- if has $base (list "sasl.oauthbearer.expected.audience" "kaas.sasl.oauthbearer.any.audience") }}true{{ break }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* arguments set what holds for one listener. broker.config is stronger. */}}
{{- define "kaas.arguments" -}}
{{- $settings := dict -}}
{{- range $listener := (include "kaas.listeners" . | fromYaml).listeners -}}
{{- range $key, $value := include "kaas.listenerSettings" . | fromYaml -}}
{{- $_ := set $settings (printf "listener.name.%s.%s" $listener.name $key) $value -}}
{{- end -}}
{{- /* A field that gives a setting up must reach the brokers, which refuse one that merely vanishes. */ -}}
{{- range $key, $setting := include "kaas.principalKeys" .login | fromYaml -}}
{{- $own := printf "listener.name.%s.%s" $listener.name $key -}}
{{- $stated := and .field (not (include "kaas.lacks" (list $listener.authentication .field))) -}}
{{- if and $stated (not (hasKey $settings $own)) (not (hasKey $.Values.broker.config $key)) }}{{ $_ := set $settings $own .default }}{{ end -}}
{{- end -}}
{{- if and (eq .login "oauth") (eq .authentication.checkAudience false) (not (include "kaas.configuredAudience" (list $ .))) -}}
{{- $_ := set $settings (printf "listener.name.%s.kaas.sasl.oauthbearer.any.audience" .name) true -}}
{{- end -}}
{{- end -}}
{{- if and (ne .Values.portForward.enabled false) (eq (include "kaas.loginRequired" .) "true") -}}
{{- $_ := set $settings "listener.name.port_forward.sasl.enabled.mechanisms" "SCRAM-SHA-512,SCRAM-SHA-256" -}}
{{- end -}}
{{- $secrets := include "kaas.secretConfig" . | fromYaml -}}
{{- range $key, $value := .Values.broker.config -}}
{{- if hasPrefix "listener.name." $key -}}
{{- $_ := set $settings $key (hasKey $secrets $key | ternary (printf "$(%s)" (include "kaas.variable" $key)) $value) -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := $settings }}
- {{ printf "--override=%s=%s" $key (include "kaas.text" $value) | quote }}
{{- end -}}
{{- end -}}

{{/* trusted lists the Secrets with authorities of token issuers, as {trusted: [{name, secretName, certificate}]}. */}}
{{- define "kaas.trusted" -}}
{{- $trusted := list -}}
{{- range $listener := (include "kaas.listeners" . | fromYaml).listeners -}}
{{- if eq .login "oauth" -}}
{{- range $i, $secret := .authentication.tlsTrustedCertificates -}}
{{- if .secretName -}}
{{- $trusted = append $trusted (dict "name" (printf "%s-%d" $listener.name $i) "secretName" .secretName "certificate" (default "ca.crt" .certificate)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "trusted" $trusted | toYaml -}}
{{- end -}}

{{/* Volumes with certificates and addresses. The kubelet replaces files that change, and the broker reads them again. */}}
{{- define "kaas.certificateVolumes" -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners }}
{{- if .secret }}
- name: tls-{{ .name }}
  secret:
    secretName: {{ .secret }}
    defaultMode: 0440
{{- end }}
{{- if (.clientCa).trustOperatorCa }}
- name: client-ca-{{ .name }}
  projected:
    sources:
      - secret:
          name: {{ .clientCa.secretName }}
          items: [{key: {{ .clientCa.certificate }}, path: ca.crt}]
      - secret:
          name: {{ include "kaas.fullname" $ }}-clients-ca-cert
          items: [{key: ca.crt, path: operator.crt}]
{{- else if .clientCa }}
- name: client-ca-{{ .name }}
  secret:
    secretName: {{ .clientCa.secretName }}
    items: [{key: {{ .clientCa.certificate }}, path: ca.crt}]
{{- end }}
{{- end }}
{{- if include "kaas.readdressed" . }}
- name: addresses
  configMap:
    name: {{ include "kaas.fullname" . }}-addresses
{{- end }}
{{- range (include "kaas.trusted" . | fromYaml).trusted }}
- name: trust-{{ .name }}
  secret:
    secretName: {{ .secretName }}
    items: [{key: {{ .certificate }}, path: {{ .certificate }}}]
{{- end }}
{{- if include "kaas.encrypted" . }}
- name: client
  configMap:
    name: {{ include "kaas.fullname" . }}-client
{{- end }}
{{- end -}}

{{- define "kaas.certificateMounts" -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners }}
{{- if .secret }}
- name: tls-{{ .name }}
  mountPath: /tls/{{ .name }}
  readOnly: true
{{- end }}
{{- if .clientCa }}
- name: client-ca-{{ .name }}
  mountPath: /client-ca/{{ .name }}
  readOnly: true
{{- end }}
{{- end }}
{{- if include "kaas.readdressed" . }}
- name: addresses
  mountPath: /addresses
  readOnly: true
{{- end }}
{{- range (include "kaas.trusted" . | fromYaml).trusted }}
- name: trust-{{ .name }}
  mountPath: /trust/{{ .name }}
  readOnly: true
{{- end }}
{{- if include "kaas.encrypted" . }}
- name: client
  mountPath: /client
  readOnly: true
{{- end }}
{{- end -}}

{{/* encrypted is "true" where a listener has TLS. */}}
{{- define "kaas.encrypted" -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners }}{{ if .secret }}true{{ break }}{{ end }}{{ end -}}
{{- end -}}

{{/* clientFlags takes (list $ LISTENER), one of kaas.listeners: how kaas in a broker's pod reaches it as a client. */}}
{{- define "kaas.clientFlags" -}}
{{- with index . 1 -}}
--bootstrap-server {{ include "kaas.fullname" (index $ 0) }}-bootstrap:{{ int .port }}
{{- if .secret }} --command-config /client/{{ .name }}.properties{{ end -}}
{{- end -}}
{{- end -}}

{{/* ownerFlags are those with which kaas in a broker's pod makes users, empty where no listener takes passwords. */}}
{{- define "kaas.ownerFlags" -}}
{{- range (include "kaas.nearestListeners" . | fromYaml).listeners -}}
{{- if has .login (list "scram-sha-512" "scram-sha-256" "plain") -}}
--data-dir {{ include "kaas.controlPlaneMount" $ }} {{ include "kaas.clientFlags" (list $ .) }}
{{- break -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
defaultConnection has the flags of a command that `kubectl exec` runs without any. It uses the first listener with
passwords, or else one without authentication. It is empty if localhost:9092, the usual default, needs no flags.
The pod's own name also works while no broker is ready, unlike the bootstrap Service.
*/}}
{{- define "kaas.defaultConnection" -}}
{{- $passwords := list -}}
{{- $open := list -}}
{{- $local := false -}}
{{- range (include "kaas.nearestListeners" . | fromYaml).listeners -}}
{{- $flags := include "kaas.clientFlags" (list $ .) -}}
{{- if not .readdressed -}}
{{- $flags = replace (printf "%s-bootstrap:" (include "kaas.fullname" $)) (printf "$(POD_NAME).%s:" (include "kaas.brokerDomain" $)) $flags -}}
{{- end -}}
{{- if has .login (list "scram-sha-512" "scram-sha-256" "plain") -}}
{{- $passwords = append $passwords (printf "--data-dir %s %s" (include "kaas.controlPlaneMount" $) $flags) -}}
{{- else if and (eq .protocol "PLAINTEXT") (eq (int .port) 9092) -}}
{{- $local = true -}}
{{- else if not .login -}}
{{- $open = append $open $flags -}}
{{- end -}}
{{- end -}}
{{- if not $local }}{{ concat $passwords $open (list "") | first }}{{ end -}}
{{- end -}}
