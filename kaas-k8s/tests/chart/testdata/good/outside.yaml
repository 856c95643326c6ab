# Listeners to the outside, with certificates from each source. helm test takes the internal one.
# expect KafkaCluster/kaas {{ range .spec.listeners }}{{ .type }} {{ end }} = tlsroute nodeport loadbalancer internal
# expect KafkaCluster/kaas {{ (index .spec.listeners 1).authentication }} = map[type:tls]
# expect KafkaCluster/kaas {{ (index .spec.listeners 1).configuration }} = map[preferredNodePortAddressType:ExternalIP]
# expect KafkaCluster/kaas {{ (index .spec.listeners 0).configuration.advertisedPortTemplate | printf "%q" }} = "8443"
# expect StatefulSet/kaas {{ range .spec.template.spec.volumes }}{{ with .secret }}{{ .secretName }} {{ end }}{{ end }} = kaas-gateway-issued kaas-nodes-tls kaas-clients-ca-cert own partners
# expect StatefulSet/kaas {{ range .spec.template.spec.volumes }}{{ with .configMap }}{{ .name }} {{ end }}{{ end }} = kaas-addresses kaas-client
# expect StatefulSet/kaas {{ index (index .spec.template.spec.containers 0).args 8 }} = --override=listener.name.nodes.max.connections=100
# expect StatefulSet/kaas {{ range (index .spec.template.spec.containers 0).env }}{{ if eq .name "KAAS_ADDRESSES_FILE" }}{{ .value }}{{ end }}{{ end }} = /addresses/$(POD_NAME)
# expect ClusterRole/kaas-nodes.kafka {{ .rules }} = [map[apiGroups:[] resources:[nodes] verbs:[get]]]
# expect Pod/kaas-test {{ index (index .spec.containers 0).args 2 }} = kaas-bootstrap:9092
listeners:
  - name: gateway
    port: 9093
    type: external
    tls: true
    configuration:
      issuerRef: {name: letsencrypt, kind: ClusterIssuer}
      parentRefs: [{name: public, namespace: gateways, port: 8443}]
      bootstrap: {host: kafka.example.com}
      hostTemplate: broker-{nodeId}.example.com
      advertisedPortTemplate: 8443
  - name: nodes
    port: 9095
    type: nodeport
    tls: true
    authentication: {type: mtls}
    configuration: {preferredNodePortAddressType: ExternalIP, maxConnections: 100}
  - name: balanced
    port: 9096
    type: loadbalancer
    tls: true
    authentication: {type: tls, clientCa: {secretName: partners}}
    configuration: {brokerCertChainAndKey: {secretName: own}, createBootstrapService: false}
  - {name: plain, port: 9092, configuration: {useServiceDnsDomain: true}}
