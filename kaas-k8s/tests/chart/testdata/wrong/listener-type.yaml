# refused: listeners[0].type "ingress" is not supported. Use internal, cluster-ip, nodeport, loadbalancer or tlsroute.
# refused: listeners[1].configuration.parentRefs is missing.
# refused: listeners[1].configuration.bootstrap.host is missing.
# refused: listeners[1]: broker 1 has no host of its own.
# refused: listeners[1].hostnamePattern: set configuration.hostTemplate, with {nodeId} for %d.
# refused: listeners[2].configuration.loadBalancerSourceRanges has no effect with type nodeport. Remove it, or use loadbalancer.
# refused: listeners[3].configuration.brokers[0].nodePort has no effect with type internal.
# refused: listeners[4].configuration.issuerRef has no effect without TLS.
# refused: listeners[5].configuration: issuerRef and brokerCertChainAndKey exclude each other.
# refused: would have more than 63 characters. Shorten the listener's name.
fullnameOverride: a-name-of-more-than-forty-characters-in-all
broker: {replicaCount: 2}
storage: {className: nfs-csi}
listeners:
  - {name: a, port: 9100, type: ingress}
  - {name: b, port: 9101, type: external, hostnamePattern: b-%d, configuration: {brokers: [{broker: 0, host: b}]}}
  - {name: c, port: 9102, type: nodeport, configuration: {loadBalancerSourceRanges: [192.0.2.0/24]}}
  - {name: d, port: 9103, configuration: {brokers: [{broker: 0, nodePort: 30000}]}}
  - {name: e, port: 9104, configuration: {issuerRef: {name: ca}}}
  - {name: f, port: 9105, tls: true, configuration: {issuerRef: {name: ca}, brokerCertChainAndKey: {secretName: own}}}
  - {name: elevenchars, port: 9106, type: cluster-ip}
