{{/* listeners gives those that are on, as {listeners: [kaas.listener]}. */}}
{{- define "kaas.listeners" -}}
{{- $all := list -}}
{{- range .Values.listeners -}}
{{- if ne .enabled false }}{{ $all = append $all (include "kaas.listener" (list $ .) | fromYaml) }}{{ end -}}
{{- end -}}
{{- dict "listeners" $all | toYaml -}}
{{- end -}}

{{/*
listener takes (list $ ELEMENT) and gives that element of listeners with its defaults, with the values of auth applied,
and with these further fields:
  login, protocol                    see kaas.login and kaas.protocol
  secret, certificate, key, trusted  with TLS: see kaas.certificate
  clientCa                           with the login tls: {secretName, certificate, trustOperatorCa}
  ownClientCa                        with the login tls: whether that is another CA than the operator's
  readdressed                        whether the operator says what brokers advertise
*/}}
{{- define "kaas.listener" -}}
{{- $root := index . 0 -}}
{{- $l := merge (deepCopy (index . 1)) (dict "name" "" "port" 0 "type" "internal" "tls" false "configuration" dict) -}}
{{- /* An empty value only tells kaas.checkMissingValues that the field is given up. */ -}}
{{- range list "brokerCertChainAndKey" "issuerRef" "class" -}}
{{- if not (get $l.configuration .) }}{{ $_ := unset $l.configuration . }}{{ end -}}
{{- end -}}
{{- if eq $l.type "external" }}{{ $_ := set $l "type" "tlsroute" }}{{ end -}}
{{- if eq $root.Values.auth.enabled false -}}
{{- $_ := unset $l "authentication" -}}
{{- else if and $root.Values.auth.requireSasl (not (include "kaas.login" $l)) -}}
{{- $_ := set $l "authentication" (dict "type" "scram-sha-512") -}}
{{- end -}}
{{- $_ := set $l "login" (include "kaas.login" $l) -}}
{{- $_ := set $l "protocol" (include "kaas.protocol" $l) -}}
{{- if $l.tls }}{{ $_ := merge $l (include "kaas.certificate" (list $root $l) | fromYaml) }}{{ end -}}
{{- if eq $l.login "tls" -}}
{{- $operators := dict "secretName" (printf "%s-clients-ca-cert" (include "kaas.fullname" $root)) "certificate" "ca.crt" -}}
{{- $_ := set $l "clientCa" (merge dict (default dict $l.authentication.clientCa) $operators) -}}
{{- $_ := set $l "ownClientCa" (ne $l.clientCa.secretName $operators.secretName) -}}
{{- end -}}
{{- with $l.configuration.advertisedPortTemplate }}{{ $_ := set $l.configuration "advertisedPortTemplate" (toString .) }}{{ end -}}
{{- $overrides := pick $l.configuration "advertisedHostTemplate" "advertisedPortTemplate" "brokers" -}}
{{- $_ := set $l "readdressed" (or (ne $l.type "internal") (not (empty $overrides))) -}}
{{- if not (hasKey $l "standbyUntilReachable") -}}
{{- $host := default "" $l.configuration.advertisedHostTemplate -}}
{{- $_ := set $l "standbyUntilReachable" (or (ne $l.type "internal") (not (regexMatch "^$|[.]svc([.]|$)" $host))) -}}
{{- end -}}
{{- toYaml $l -}}
{{- end -}}

{{/* readdressed is "true" where brokers need the operator's ConfigMap with their addresses. */}}
{{- define "kaas.readdressed" -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners }}{{ if .readdressed }}true{{ break }}{{ end }}{{ end -}}
{{- end -}}

{{/* nearestListeners is kaas.listeners with those first that a pod of the namespace is sure to reach. */}}
{{- define "kaas.nearestListeners" -}}
{{- $inside := list -}}
{{- $outside := list -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners -}}
{{- if .readdressed }}{{ $outside = append $outside . }}{{ else }}{{ $inside = append $inside . }}{{ end -}}
{{- end -}}
{{- dict "listeners" (concat $inside $outside) | toYaml -}}
{{- end -}}

{{/* Where clients inside the namespace begin. */}}
{{- define "kaas.bootstrapServer" -}}
{{- with (include "kaas.nearestListeners" . | fromYaml).listeners -}}
{{- include "kaas.fullname" $ }}-bootstrap:{{ int (first .).port -}}
{{- end -}}
{{- end -}}

{{- define "kaas.brokerDomain" -}}
{{- printf "%s-brokers.%s.svc" (include "kaas.fullname" .) .Release.Namespace -}}
{{- with .Values.clusterDomain }}.{{ . }}{{ end -}}
{{- end -}}

{{/* `helm upgrade --reuse-values` does not add the defaults of a newer chart. */}}
{{- define "kaas.peerPort" -}}
{{- default 9094 .Values.broker.peerPort | int -}}
{{- end -}}

{{/* longestBrokerHost is the name of a broker whose number has three digits. */}}
{{- define "kaas.longestBrokerHost" -}}
{{- include "kaas.fullname" . }}-999.{{ include "kaas.brokerDomain" . -}}
{{- end -}}

{{/*
The variables in which the broker learns of its listeners. Here all of them advertise the pod's own name, which is also
where the other brokers reach it. KAAS_ADDRESSES_FILE overrides that for clients only. PORT_FORWARD cannot be a name of
values.yaml. The broker adds its own number to the port.
*/}}
{{- define "kaas.listenerVariables" -}}
{{- $bound := list -}}
{{- $told := list -}}
{{- $protocols := list -}}
{{- $outside := list -}}
{{- range (include "kaas.listeners" . | fromYaml).listeners -}}
{{- $name := upper .name -}}
{{- if .standbyUntilReachable }}{{ $outside = append $outside .name }}{{ end -}}
{{- $bound = append $bound (printf "%s://:%d" $name (int .port)) -}}
{{- $told = append $told (printf "%s://$(POD_NAME).%s:%d" $name (include "kaas.brokerDomain" $) (int .port)) -}}
{{- $protocols = append $protocols (printf "%s:%s" $name .protocol) -}}
{{- end -}}
{{- if ne .Values.portForward.enabled false -}}
{{- $port := int .Values.portForward.port -}}
{{- $bound = append $bound (printf "PORT_FORWARD://127.0.0.1:%d+ordinal" $port) -}}
{{- $told = append $told (printf "PORT_FORWARD://localhost:%d+ordinal" $port) -}}
{{- $protocols = append $protocols (printf "PORT_FORWARD:%s" (ternary "SASL_PLAINTEXT" "PLAINTEXT" (eq (include "kaas.loginRequired" .) "true"))) -}}
{{- end -}}
- name: KAAS_LISTENERS
  value: {{ join "," $bound }}
- name: KAAS_ADVERTISED_LISTENERS
  value: {{ join "," $told }}
- name: KAAS_LISTENER_SECURITY_PROTOCOL_MAP
  value: {{ join "," $protocols }}
{{- if include "kaas.readdressed" . }}
- name: KAAS_ADDRESSES_FILE
  value: /addresses/$(POD_NAME)
{{- end }}
{{- with $outside }}
- name: KAAS_OUTSIDE_LISTENERS
  value: {{ join "," . | quote }}
{{- end }}
{{- end -}}
