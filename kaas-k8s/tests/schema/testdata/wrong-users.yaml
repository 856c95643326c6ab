# refused: spec.principal in body should match
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {principal: ada}
---
# refused: supported values: "scram-sha-512", "scram-sha-256", "tls", "tls-external"
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: plain}}
---
# refused: password and scram are for the types scram-sha-512 and scram-sha-256; remove them or change the type
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: tls, password: {name: billing, key: password}}}
---
# refused: certificateRef is for the types tls and tls-external; remove it or change the type
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: scram-sha-512, certificateRef: {name: billing}}}
---
# refused: password and scram exclude each other; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: scram-sha-512, password: {name: a, key: b}, scram: {salt: YQ==, storedKey: YQ==, serverKey: YQ==, iterations: 4096}}}
---
# refused: name the Secret and the key in it, for example password: {name: my-secret, key: password}
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: scram-sha-512, password: {name: billing}}}
---
# refused: valueFrom takes the place of both
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: scram-sha-512, password: {name: a, key: b, valueFrom: {secretKeyRef: {name: a, key: b}}}}}
---
# refused: spec.authentication.scram.iterations in body should be greater than or equal to 4096
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: scram-sha-512, scram: {salt: YQ==, storedKey: YQ==, serverKey: YQ==, iterations: 1}}}
---
# refused: supported values: "simple"
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: opa}}
---
# refused: a rule for a group takes the operations Read, Describe, Delete, AlterConfigs, DescribeConfigs and All
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: group, name: billing}, operations: [Read, Write]}]}}
---
# refused: a rule for a topic takes the operations Read, Write, Create, Delete, Alter, Describe, AlterConfigs, DescribeConfigs and All
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: orders}, operations: [IdempotentWrite]}]}}
---
# refused: a rule for a transactionalId takes the operations Write, Describe and All
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: transactionalId, name: billing}, operations: [Read]}]}}
---
# refused: a rule for the cluster takes the operations Create, Alter, Describe, AlterConfigs, DescribeConfigs, ClusterAction, IdempotentWrite and All
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Read]}]}}
---
# refused: name the resource of the rule, for example resource: {type: topic, name: orders}; the name * stands for all
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic}, operations: [Read]}]}}
---
# refused: supported values: "literal", "prefix"
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a, patternType: prefixed}, operations: [Read]}]}}
---
# refused: supported values: "Read", "Write"
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operations: [read]}]}}
---
# refused: have at least 1 item
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operations: []}]}}
---
# refused: producerMaxByteRatePerBroker and producerByteRate are the same quota; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {quotas: {producerMaxByteRatePerBroker: 1, producerByteRate: 1}}
---
# refused: consumerMaxByteRatePerBroker and consumerByteRate are the same quota; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {quotas: {consumerMaxByteRatePerBroker: 1, consumerByteRate: 1}}
---
# refused: spec.quotas.producerMaxByteRatePerBroker in body should be greater than or equal to 0
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {quotas: {producerMaxByteRatePerBroker: -1}}
---
# refused: spec.quotas.controllerMutationRate in body should be greater than or equal to 0
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {quotas: {controllerMutationRate: -0.5}}
---
# refused: spec.quotas.requestPercentage in body must be of type integer: "string"
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {quotas: {requestPercentage: 50%}}
---
# refused: has to be at most 64 characters long, as the certificate's common name
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: a123456789a123456789a123456789a123456789a123456789a123456789a123456789}
spec: {authentication: {type: tls}}
---
# refused: renewalDays (30 unless set) has to be less than validityDays (365 unless set)
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: tls, validityDays: 30}}
---
# refused: validityDays and renewalDays are for the type tls; remove them or change the type
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: scram-sha-512, validityDays: 90}}
---
# refused: a rule for a group takes the operations
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: group, name: a}, operation: Write}]}}
---
# refused: operation takes their place and excludes them
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operation: Read, operations: [Write]}]}}
---
# refused: name the operations of the rule
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authorization: {type: simple, acls: [{resource: {type: topic, name: a}}]}}
---
# refused: this user has no Secret to copy
apiVersion: kaas.rs/v1alpha1
kind: KafkaUser
metadata: {name: wrong}
spec: {authentication: {type: tls-external}, secretNamespaces: [shop]}
