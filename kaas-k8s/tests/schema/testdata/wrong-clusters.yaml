# refused: two listeners have the same port
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true}
    - {name: b, port: 9092, type: internal, tls: true}
---
# refused: Duplicate value
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true}
    - {name: a, port: 9093, type: internal, tls: true}
---
# refused: brokers use the port 8080 themselves
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 8080, type: internal, tls: true}
---
# refused: shorten the name of the listener
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: a-name-of-more-than-forty-characters-in-all}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: elevenchars, port: 9092, type: nodeport, tls: true}
---
# refused: authentication of type tls needs tls: true
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: false, authentication: {type: tls}}
---
# refused: need tls: true
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: false, configuration: {issuerRef: {name: ca}}}
---
# refused: exclude each other
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true, configuration: {issuerRef: {name: ca}, brokerCertChainAndKey: {secretName: own}}}
---
# refused: type tlsroute needs configuration.parentRefs
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: tlsroute, tls: true}
---
# refused: each broker needs its own host
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: tlsroute, tls: true, configuration: {parentRefs: [{name: g}], bootstrap: {host: b}, hostTemplate: b-%d}}
---
# refused: are for type tlsroute
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true, configuration: {parentRefs: [{name: g}]}}
---
# refused: are for type loadbalancer
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: nodeport, tls: true, configuration: {class: lb}}
---
# refused: are for type nodeport
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true, configuration: {brokers: [{broker: 0, nodePort: 30000}]}}
---
# refused: is for the types nodeport and loadbalancer
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true, configuration: {externalTrafficPolicy: Local}}
---
# refused: such as 9000 + {nodeId}
apiVersion: kaas.rs/v1alpha1
kind: KafkaCluster
metadata: {name: wrong}
spec:
  replicas: 3
  podSelector: {app: kaas}
  listeners:
    - {name: a, port: 9092, type: internal, tls: true, configuration: {advertisedPortTemplate: 9000 / 2}}
