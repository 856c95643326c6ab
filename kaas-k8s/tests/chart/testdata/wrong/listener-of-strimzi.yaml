# refused: listeners[0].configuration.useServiceDnsDomain=false is not supported. Set clusterDomain=""
listeners:
  - name: plain
    port: 9092
    type: internal
    tls: false
    configuration: {useServiceDnsDomain: false}
    networkPolicyPeers: [{podSelector: {}}]
