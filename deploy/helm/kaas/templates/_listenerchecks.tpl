{{/* listenerFields names the types of listeners on which a field of configuration has an effect. Other fields suit all. */}}
{{- define "kaas.listenerFields" -}}
{{- $withServices := "[cluster-ip, nodeport, loadbalancer, tlsroute, route]" -}}
parentRefs: [tlsroute]
hostTemplate: [tlsroute, route]
preferredNodePortAddressType: [nodeport]
externalTrafficPolicy: [nodeport, loadbalancer]
class: [loadbalancer]
loadBalancerSourceRanges: [loadbalancer]
allocateLoadBalancerNodePorts: [loadbalancer]
createBootstrapService: [loadbalancer]
ipFamilyPolicy: {{ $withServices }}
ipFamilies: {{ $withServices }}
perBrokerAnnotationsTemplate: {{ $withServices }}
perBrokerLabelsTemplate: {{ $withServices }}
# In bootstrap and in each of brokers:
nodePort: [nodeport]
loadBalancerIP: [loadbalancer]
host: [tlsroute, route]
annotations: {{ $withServices }}
labels: {{ $withServices }}
{{- end -}}

{{/* checkListenerType takes (list $ PATH LISTENER) and checks how clients reach that listener. */}}
{{- define "kaas.checkListenerType" -}}
{{- $root := index . 0 -}}
{{- $at := index . 1 -}}
{{- with include "kaas.listener" (list $root (index . 2)) | fromYaml -}}
{{- $service := printf "%s-%s-bootstrap" (include "kaas.fullname" $root) .name -}}
{{- if not (has .type (list "internal" "cluster-ip" "nodeport" "loadbalancer" "tlsroute" "route")) }}
{{ $at }}.type {{ quote .type }} is not supported. Use internal, cluster-ip, nodeport, loadbalancer or tlsroute. On OpenShift, use route.
{{- if eq .type "ingress" }} docs/kubernetes/routes.md#through-an-ingress shows how to put an Ingress in front of cluster-ip.{{ end }}
{{ else if and (eq .type "route") (not .tls) }}
{{ $at }}: type route needs tls: true, because the router finds a broker by the host name in the TLS handshake.
{{ else if and .standbyUntilReachable (not .readdressed) }}
{{ $at }}.standbyUntilReachable has no effect on a listener that advertises the pods' own names. Remove it.
{{ else if and .readdressed (eq $root.Values.operator.enabled false) }}
{{ $at }} needs the operator, which provides Services and advertised addresses. Set operator.enabled=true.
{{ else if and (ne .type "internal") (gt (len $service) 63) }}
{{ $at }}: the Service {{ $service }} would have more than 63 characters. Shorten the listener's name.
{{ else -}}
{{- include "kaas.checkListenerFields" (list $at .) -}}
{{- if eq .type "tlsroute" }}{{ include "kaas.checkRoutes" (list $root $at .configuration) }}{{ end -}}
{{- if or (eq .type "tlsroute") (and (eq .type "route") .configuration.hostTemplate) -}}
{{- include "kaas.checkHosts" (list $root $at .configuration) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* checkListenerFields takes (list PATH LISTENER), one of kaas.listeners. */}}
{{- define "kaas.checkListenerFields" -}}
{{- $at := index . 0 -}}
{{- $listener := index . 1 -}}
{{- $config := $listener.configuration -}}
{{- $places := dict "configuration" $config "configuration.bootstrap" (omit (default dict $config.bootstrap) "host") -}}
{{- range $i, $broker := $config.brokers -}}
{{- $_ := set $places (printf "configuration.brokers[%d]" $i) $broker -}}
{{- end -}}
{{- range $key, $types := include "kaas.listenerFields" . | fromYaml -}}
{{- range $place, $fields := $places -}}
{{- if and (hasKey $fields $key) (not (has $listener.type $types)) }}
{{ $at }}.{{ $place }}.{{ $key }} has no effect with type {{ $listener.type }}. Remove it, or use {{ join " or " $types }}.
{{- if hasPrefix "ipFamil" $key }} For internal listeners, set internalServices.{{ $key }}.{{ end }}
{{ end -}}
{{- end -}}
{{- end -}}
{{- if eq $config.useServiceDnsDomain false }}
{{ $at }}.configuration.useServiceDnsDomain=false is not supported. Set clusterDomain="" for names that end in .svc.
{{ end -}}
{{- $moved := dict "hostnamePattern" "hostTemplate, with {nodeId} for %d" "bootstrapHostname" "bootstrap.host" "gateway" "parentRefs" "certManager" "issuerRef" -}}
{{- range $key, $field := $moved -}}
{{- if hasKey $listener $key }}
{{ $at }}.{{ $key }}: set configuration.{{ $field }}.
{{ end -}}
{{- end -}}
{{- end -}}

{{/* checkRoutes takes (list $ PATH CONFIGURATION) of a listener of type tlsroute. */}}
{{- define "kaas.checkRoutes" -}}
{{- $at := index . 1 -}}
{{- $config := index . 2 -}}
{{- if not $config.parentRefs }}
{{ $at }}.configuration.parentRefs is missing. Name your Gateway, as [{name: public, namespace: gateways}].
{{ end -}}
{{- if not (dig "bootstrap" "host" "" $config) }}
{{ $at }}.configuration.bootstrap.host is missing. Name the host that clients connect to first.
{{ end -}}
{{- end -}}

{{/* checkHosts takes the same, and checks that the route of each broker has its own host name. */}}
{{- define "kaas.checkHosts" -}}
{{- $at := index . 1 -}}
{{- $config := index . 2 -}}
{{- $without := until (int (include "kaas.maxBrokers" (index . 0))) -}}
{{- range $config.brokers }}{{ if .host }}{{ $without = without $without (int .broker) }}{{ end }}{{ end -}}
{{- if and $without (not (regexMatch "[{]node(Id|PodName)[}]" (default "" $config.hostTemplate))) }}
{{ $at }}: broker {{ first $without }} has no host of its own. Set configuration.hostTemplate, such as broker-{nodeId}.example.com.
{{ end -}}
{{- end -}}

{{- define "kaas.checkInternalServices" -}}
{{- with .Values.internalServices -}}
{{- if and (eq (len (default list .ipFamilies)) 2) (not (hasSuffix "DualStack" (toString .ipFamilyPolicy))) }}
internalServices.ipFamilies has two families. Set internalServices.ipFamilyPolicy to PreferDualStack or RequireDualStack.
{{ end -}}
{{- end -}}
{{- end -}}
