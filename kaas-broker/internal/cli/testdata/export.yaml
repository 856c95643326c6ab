---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: "1e3"
spec:
  partitions: 1
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: orders-v1-0ed09732
spec:
  topicName: Orders_V1
  partitions: 1
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: custom-78ff1065
spec:
  topicName: __custom
  partitions: 1
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: "null"
spec:
  partitions: 1
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  partitions: 3
  config:
    cleanup.policy: compact,delete
    min.cleanable.dirty.ratio: "0.25"
    retention.ms: "604800000"
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: orders-v2-80ac6089
spec:
  topicName: orders_v2
  partitions: 1
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata:
  name: "yes"
spec:
  partitions: 1
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: group-ops-57626194
spec:
  principal: Group:ops
  authorization:
    type: simple
    acls:
      - resource: {type: cluster}
        operations: [All]
      - resource: {type: transactionalId, name: "true"}
        operations: [Write]
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: user-f66c0e58
spec:
  principal: User:*
  authorization:
    type: simple
    acls:
      - resource: {type: topic, name: '*'}
        operations: [Describe]
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: user-cn-bob-o-example-27efbb79
spec:
  principal: User:CN=Bob, O=Example
  authorization:
    type: simple
    acls:
      - resource: {type: group, name: "a\u202eb\e[2J"}
        operations: [Read]
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: user-carol-5e59c5a6
spec:
  principal: User:Carol
  authentication:
    type: scram-sha-512
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: ada
spec:
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
      - resource: {type: topic, name: orders}
        operations: [Write]
        type: deny
        host: 10.0.0.0/8
      - resource: {type: topic, name: orders}
        operations: [Read, Write]
      - resource: {type: group, name: billing-, patternType: prefix}
        operations: [Read]
      - resource: {type: cluster}
        operations: [DescribeConfigs]
  quotas:
    controllerMutationRate: 0.5
    producerMaxByteRatePerBroker: 10737418240
---
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata:
  name: batch
spec:
  authorization:
    type: simple
    acls:
      - resource: {type: topic, name: orders}
        operations: [Read]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-all-brokers-540638c8
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/broker: all
data:
  log.retention.ms: "2592000000"
  message.max.bytes: "2097152"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-broker-0-4dc5c4ce
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/broker: "0"
data:
  log.cleaner.backoff.ms: "20000"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-group-billing-1bb3d8a1
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/group: Billing
data:
  consumer.session.timeout.ms: "50000"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-quota-of-user-default-2d29deaa
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/user: <default>
data:
  producer_byte_rate: "1048576"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-quota-of-user-batch-103a4701
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/user: batch
data:
  request_percentage: "12.5"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-quota-of-user-batch-client-id-night-1-2e3e65a7
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/client-id: 'night: 1'
    kaas.rs/user: batch
data:
  consumer_byte_rate: "1024"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-quota-of-client-id-default-058e58c6
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/client-id: <default>
data:
  consumer_byte_rate: "2097152"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kaas-quota-of-ip-10-0-0-1-fe59ac21
  labels:
    kaas.rs/settings: "true"
  annotations:
    kaas.rs/ip: 10.0.0.1
data:
  connection_creation_rate: "5"
