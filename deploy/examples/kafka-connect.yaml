# Kafka Connect under Strimzi's operator, in the namespace of a kaas with TLS and SCRAM on port 9093.
# See docs/kubernetes/strimzi.md.
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: connect
spec:
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: connect-, patternType: prefix}, operations: [All]}
      - {resource: {type: group, name: connect, patternType: prefix}, operations: [All]}
      - {resource: {type: transactionalId, name: connect, patternType: prefix}, operations: [All]}
      # Add the topics of your connectors.
      - {resource: {type: topic, name: lines}, operations: [All]}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaConnect
metadata:
  name: connect
spec:
  replicas: 1
  bootstrapServers: kaas-bootstrap:9093
  groupId: connect
  configStorageTopic: connect-configs
  offsetStorageTopic: connect-offsets
  statusStorageTopic: connect-status
  tls:
    trustedCertificates:
      - {secretName: kaas-cluster-ca-cert, certificate: ca.crt}
  authentication:
    type: scram-sha-512
    username: connect
    passwordSecret: {secretName: connect, password: password}
  config:
    exactly.once.source.support: enabled
