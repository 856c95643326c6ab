apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: least
spec: {}
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: everything
spec:
  authentication:
    type: scram-sha-256
    scram: {salt: c2FsdA==, storedKey: c3RvcmVk, serverKey: c2VydmVy, iterations: 8192}
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: orders, patternType: prefix}, operations: [Read, Write, Describe, Create], host: 10.0.0.1}
      - {resource: {type: group, name: "*"}, operations: [Read, Delete], type: deny}
      - {resource: {type: transactionalId, name: billing}, operations: [Write, Describe]}
      - {resource: {type: cluster}, operations: [IdempotentWrite, ClusterAction]}
      - {resource: {type: topic, name: "*", patternType: literal}, operations: [All], type: allow, host: "*"}
  quotas:
    producerMaxByteRatePerBroker: 1048576
    consumerMaxByteRatePerBroker: 0
    requestPercentage: 200
    controllerMutationRate: 0.5
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: with-password
spec:
  authentication: {type: scram-sha-512, password: {name: billing, key: password}}
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: with-certificate
spec:
  authentication: {type: tls-external, certificateRef: {name: billing}}
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: operators
spec:
  principal: Group:ops
  authorization:
    type: simple
    acls:
      - {resource: {type: cluster}, operations: [Alter, Describe]}
---
# As written for Strimzi, but for the first line.
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: my-user
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    type: scram-sha-512
    password:
      valueFrom:
        secretKeyRef:
          name: my-secret
          key: my-password
  authorization:
    type: simple
    acls:
      - resource:
          type: topic
          name: my-topic
          patternType: literal
        operations:
          - Describe
          - Read
        host: "*"
  quotas:
    producerByteRate: 1048576
    consumerByteRate: 2097152
    requestPercentage: 55
    controllerMutationRate: 10
---
# Strimzi's other fields.
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: with-template}
spec:
  authentication: {type: tls, validityDays: 20, renewalDays: 5}
  template:
    secret:
      metadata:
        labels: {team: billing}
        annotations: {example.com/copy-to: billing}
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: one-operation}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operation: Read}]}}
