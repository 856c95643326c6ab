# refused: spec: Required value
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
---
# refused: unknown field "spec.partition"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {partition: 3}
---
# refused: spec.partitions in body should be greater than or equal to 1
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {partitions: 0}
---
# refused: spec.partitions in body should be less than or equal to 10000
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {partitions: 10001}
---
# refused: spec.partitions in body must be of type integer: "string"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {partitions: "3"}
---
# refused: a topic's name consists of the letters a to z and A to Z, digits, '.', '_' and '-', and is not '.' or '..'
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {topicName: orders/eu}
---
# refused: and is not '.' or '..'
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {topicName: ..}
---
# refused: use a shorter one or set spec.topicName
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789a123456789}
spec: {}
---
# refused: volumes and volumeSelector exclude each other; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {storage: {volumes: [premium], volumeSelector: {tier: fast}}}
---
# refused: write milliseconds as a whole number, or a duration with ms, s, m, h or d, such as 7d; -1 sets no limit
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retention.ms: 7 days}}
---
# refused: write milliseconds as a whole number
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retentionMs: -2}}
---
# refused: write bytes as a whole number, or a size with B, kB
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retention.bytes: 10G}}
---
# refused: write bytes as a whole number of 1 or more
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {segment.bytes: "0"}}
---
# refused: write milliseconds as a whole number of 1 or more
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {segment.ms: 0s}}
---
# refused: write milliseconds
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retention.ms: -1d}}
---
# refused: write milliseconds
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retention.ms: 1GiB}}
---
# refused: write bytes
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {segment.bytes: 7d}}
---
# refused: write a whole number of 1 or more, without a unit
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {flush.messages: 1kB}}
---
# refused: write delete, compact, or compact,delete
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {cleanup.policy: compacted}}
---
# refused: spec.config.cleanup.policy in body must be of type string: "array"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {cleanup.policy: [compact, delete]}}
---
# refused: unknown field "spec.config.retention.ms.days"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retention.ms: {days: 7}}}
---
# refused: spec.config.retention.ms in body must be of type integer,string: "array"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retention.ms: [7]}}
---
# refused: spec.config.unclean.leader.election.enable: Unsupported value: "sometimes": supported values: "true", "false"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {unclean.leader.election.enable: sometimes}}
---
# refused: supported values: "uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {compression.type: brotli}}
---
# refused: retentionMs and retention.ms are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retentionMs: 1, retention.ms: 1}}
---
# refused: retentionBytes and retention.bytes are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {retentionBytes: 1, retention.bytes: 1}}
---
# refused: segmentBytes and segment.bytes are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {segmentBytes: 1, segment.bytes: 1}}
---
# refused: segmentMs and segment.ms are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {segmentMs: 1, segment.ms: 1}}
---
# refused: cleanupPolicy and cleanup.policy are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {cleanupPolicy: delete, cleanup.policy: delete}}
---
# refused: minCompactionLagMs and min.compaction.lag.ms are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {minCompactionLagMs: 1, min.compaction.lag.ms: 1}}
---
# refused: deleteRetentionMs and delete.retention.ms are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {deleteRetentionMs: 1, delete.retention.ms: 1}}
---
# refused: flushMessages and flush.messages are the same setting; keep one of them
apiVersion: kaas.rs/v1alpha1
kind: KafkaTopic
metadata: {name: wrong}
spec: {config: {flushMessages: 1, flush.messages: 1}}
