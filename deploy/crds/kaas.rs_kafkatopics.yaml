---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkatopics.kaas.rs
spec:
  group: kaas.rs
  names:
    categories:
    - kaas
    kind: KafkaTopic
    listKind: KafkaTopicList
    plural: kafkatopics
    shortNames:
    - kkt
    singular: kafkatopic
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Name of the topic for Kafka clients
      jsonPath: .status.topicName
      name: Topic
      type: string
    - description: Partitions that exist
      jsonPath: .status.partitionCount
      name: Partitions
      type: integer
    - description: Whether the topic is as declared
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: Why the topic is ready or not
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Volumes that hold the topic
      jsonPath: .status.volume
      name: Volume
      priority: 1
      type: string
    - description: Partitions that are still to move to another volume
      jsonPath: .status.partitionsToMove
      name: Moving
      priority: 1
      type: integer
    - description: Partitions on a volume that spec.storage does not allow
      jsonPath: .status.partitionsOutsideSpec
      name: Outside Spec
      priority: 1
      type: integer
    - description: Id that tells the topic from earlier ones of the same name
      jsonPath: .status.topicId
      name: Topic ID
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KafkaTopic declares a topic: how many partitions it has, how it is
          configured, and where its data may live. Topics that clients create get a
          KafkaTopic as well, and a change that a client makes appears in it. Deleting
          a KafkaTopic deletes the topic.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: |-
              Desired state of the topic. An empty one, {}, creates a topic with the
              brokers' defaults.
            properties:
              config:
                description: |-
                  Topic settings by Kafka's names, such as retention.ms. Unset ones follow the
                  brokers' settings. Values may be strings, numbers or booleans. Durations and
                  sizes may have a unit, such as 7d or 256MiB.
                maxProperties: 64
                properties:
                  cleanup.policy:
                    description: 'Retention policy: delete removes old segments by
                      age and size, compact keeps the last record of each key. Both
                      can be combined.'
                    maxLength: 64
                    type: string
                    x-kubernetes-validations:
                    - message: write delete, compact, or compact,delete
                      rule: self.matches('^ *((compact|delete) *(, *(compact|delete)
                        *)*)?$')
                  cleanupPolicy:
                    description: Alias of cleanup.policy.
                    maxLength: 64
                    type: string
                    x-kubernetes-validations:
                    - message: write delete, compact, or compact,delete
                      rule: self.matches('^ *((compact|delete) *(, *(compact|delete)
                        *)*)?$')
                  compression.gzip.level:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'Level at which the broker compresses with gzip:
                      from 1 (fastest) to 9 (smallest), or -1 for the library''s default.
                      A batch that is stored as the producer sent it keeps the producer''s
                      level.'
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number without a unit
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                  compression.lz4.level:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Level at which the broker compresses with lz4, from
                      1 to 17. As in Kafka, 9 selects the fast compressor and any
                      other level the high-compression one. Levels 1 to 8 and 10 give
                      the same result.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number without a unit
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                  compression.type:
                    description: Codec in which records are stored. The value producer
                      keeps the producer's codec.
                    enum:
                    - uncompressed
                    - zstd
                    - lz4
                    - snappy
                    - gzip
                    - producer
                    type: string
                  compression.zstd.level:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'Level at which the broker compresses with zstd,
                      from -131072 to 22. kaas has four speeds: below 3 (fastest),
                      3 to 5, 6 to 9, and from 10 (slowest). 0 means 3. High levels
                      compress less than in Kafka, and not every batch gets smaller.'
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number without a unit
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                  delete.retention.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: How long a tombstone stays readable in a compacted
                      topic.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  deleteRetentionMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of delete.retention.ms.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  errors.deadletterqueue.group.enable:
                    description: Allows share groups to use the topic as their dead-letter
                      topic. The brokers write to it without ACLs.
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                  file.delete.delay.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'No effect: kaas deletes an expired file when its
                      last reader is done.'
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  flush.messages:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Number of records that may wait for an fsync. With
                      1, the default in kaas, a record is acknowledged only after
                      the fsync. With more, acknowledged records can be lost.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  flush.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Longest time that written records wait for an fsync
                      if flush.messages is above 1. kaas waits one second at most.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  flushMessages:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of flush.messages.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  follower.replication.throttled.replicas:
                    description: 'No effect: kaas does not replicate.'
                    maxLength: 262144
                    type: string
                  index.interval.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Bytes of log between two entries of the offset index.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number of 0 or more, or a size
                        with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$'')'
                  kaas.record.validation:
                    description: 'No effect: kaas checks the records of every batch.'
                    maxLength: 262144
                    type: string
                  leader.replication.throttled.replicas:
                    description: 'No effect: kaas does not replicate.'
                    maxLength: 262144
                    type: string
                  local.retention.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Size of a tiered partition on the volume above which
                      its oldest uploaded segments are deleted there. -2 means retention.bytes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number of -2 or more, or a size
                        with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB
                      rule: 'type(self) == int ? self >= -2 : self.matches(''^ *([+]?[0-9]+|-0*[12])
                        *$'') || self.matches(''^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$'')'
                  local.retention.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: How long the uploaded records of a tiered topic also
                      stay on the volume. -2 means retention.ms.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of -2 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= -2 : self.matches(''^ *([+]?[0-9]+|-0*[12])
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  max.compaction.lag.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Maximum age of a record before its partition is due
                      for compaction.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 1 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'') && self.matches(''[1-9]'')'
                  max.message.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Largest record batch that a producer may send, after
                      compression.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number of 0 or more, or a size
                        with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$'')'
                  message.downconversion.enable:
                    description: Whether records are converted for consumers that
                      know only old record formats. If not, these consumers get an
                      error.
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                  message.format.version:
                    description: 'No effect: kaas always stores record format 2.'
                    maxLength: 32
                    type: string
                  message.timestamp.after.max.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: How far a record's timestamp may be ahead of the
                      broker's clock before the record is refused.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  message.timestamp.before.max.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: How far a record's timestamp may be behind the broker's
                      clock before the record is refused.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  message.timestamp.difference.max.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Older form of the before and after limits on timestamps.
                      It replaces whichever of them is at its default.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  message.timestamp.type:
                    description: 'Source of record timestamps: the producer (CreateTime)
                      or the broker (LogAppendTime).'
                    enum:
                    - CreateTime
                    - LogAppendTime
                    type: string
                  min.cleanable.dirty.ratio:
                    description: Share of a log that must be uncompacted before it
                      is compacted again. A lower value saves space and costs I/O.
                    x-kubernetes-preserve-unknown-fields: true
                  min.compaction.lag.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Minimum age of a record before compaction may remove
                      it.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  min.insync.replicas:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'No effect on durability, and never a reason to refuse
                      a write: kaas stores one copy, on the shared volume. Metadata
                      lists at least this many brokers as replicas, if the cluster
                      has them.'
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  minCompactionLagMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of min.compaction.lag.ms.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  preallocate:
                    description: 'No effect: kaas does not preallocate segments.'
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                  remote.log.copy.disable:
                    description: Stops the uploads of a tiered topic. Its remote records
                      stay readable until retention deletes them.
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                  remote.log.delete.on.disable:
                    description: Allows remote.storage.enable to change to false,
                      which deletes all records that are only in the remote store.
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                  remote.storage.enable:
                    description: Copies records to the remote store (tiered storage).
                      It needs kaas.remote.storage.url, and excludes compaction.
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                  retention.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Size of a partition above which its oldest segments
                      are deleted. -1 means no limit.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number, or a size with B, kB,
                        MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB; -1 sets
                        no limit
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                        || self.matches('^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$')
                  retention.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: How long records are retained. -1 means forever.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number, or a duration
                        with ms, s, m, h or d, such as 7d; -1 sets no limit
                      rule: 'type(self) == int ? self >= -1 : self.matches(''^ *([+]?[0-9]+|-0*1)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  retentionBytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of retention.bytes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number, or a size with B, kB,
                        MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB; -1 sets
                        no limit
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                        || self.matches('^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$')
                  retentionMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of retention.ms.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number, or a duration
                        with ms, s, m, h or d, such as 7d; -1 sets no limit
                      rule: 'type(self) == int ? self >= -1 : self.matches(''^ *([+]?[0-9]+|-0*1)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  segment.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Size at which a segment is rolled. Retention and
                      compaction work on closed segments.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number of 1 or more, or a size
                        with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'') || self.matches(''^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$'') && self.matches(''[1-9]'')'
                  segment.index.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'No effect: an index grows with its segment.'
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number of 1 or more, or a size
                        with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'') || self.matches(''^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$'') && self.matches(''[1-9]'')'
                  segment.jitter.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: 'No effect: segments roll without jitter.'
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 0 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'')'
                  segment.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Age at which a segment is rolled even if it is not
                      full.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 1 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'') && self.matches(''[1-9]'')'
                  segmentBytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of segment.bytes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write bytes as a whole number of 1 or more, or a size
                        with B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 256MiB
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'') || self.matches(''^ *([0-9]+[.]?[0-9]*|[.][0-9]+) ?(?i:b|[kmgt](b|ib?))
                        *$'') && self.matches(''[1-9]'')'
                  segmentMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Alias of segment.ms.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number of 1 or more,
                        or a duration with ms, s, m, h or d, such as 7d
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'') || self.matches(''^ *(([0-9]+[.]?[0-9]*|[.][0-9]+) ?([num]?s|[mhd])
                        ?)+ *$'') && self.matches(''[1-9]'')'
                  unclean.leader.election.enable:
                    description: 'No effect: every new leader has all acknowledged
                      records.'
                    enum:
                    - true
                    - false
                    - "true"
                    - "false"
                    - "True"
                    - "False"
                    - "TRUE"
                    - "FALSE"
                    x-kubernetes-preserve-unknown-fields: true
                type: object
                x-kubernetes-preserve-unknown-fields: true
                x-kubernetes-validations:
                - message: retentionMs and retention.ms are the same setting; keep
                    one of them
                  rule: '!(has(self.retentionMs) && has(self.retention__dot__ms))'
                - message: retentionBytes and retention.bytes are the same setting;
                    keep one of them
                  rule: '!(has(self.retentionBytes) && has(self.retention__dot__bytes))'
                - message: segmentBytes and segment.bytes are the same setting; keep
                    one of them
                  rule: '!(has(self.segmentBytes) && has(self.segment__dot__bytes))'
                - message: segmentMs and segment.ms are the same setting; keep one
                    of them
                  rule: '!(has(self.segmentMs) && has(self.segment__dot__ms))'
                - message: cleanupPolicy and cleanup.policy are the same setting;
                    keep one of them
                  rule: '!(has(self.cleanupPolicy) && has(self.cleanup__dot__policy))'
                - message: minCompactionLagMs and min.compaction.lag.ms are the same
                    setting; keep one of them
                  rule: '!(has(self.minCompactionLagMs) && has(self.min__dot__compaction__dot__lag__dot__ms))'
                - message: deleteRetentionMs and delete.retention.ms are the same
                    setting; keep one of them
                  rule: '!(has(self.deleteRetentionMs) && has(self.delete__dot__retention__dot__ms))'
                - message: flushMessages and flush.messages are the same setting;
                    keep one of them
                  rule: '!(has(self.flushMessages) && has(self.flush__dot__messages))'
              partitions:
                description: |-
                  Number of partitions, 10000 at most. It can be raised, but not lowered. The
                  default is the brokers' num.partitions at the topic's creation.
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
              readers:
                description: |-
                  Namespaces of the teams whose users may have ACLs for Read and Describe on
                  this topic, 256 at most. Removing a team revokes those ACLs.
                items:
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: set
              replicas:
                description: |-
                  Number of brokers that are listed as replicas. It adds no copies: kaas
                  stores one copy on the shared volume, whose storage has to protect it.
                format: int32
                maximum: 32767
                minimum: 1
                type: integer
              storage:
                description: |-
                  Volumes of the pool on which partitions are created. The default is all
                  volumes that are not reserved. A change applies to new partitions and moves
                  none.
                properties:
                  volumeSelector:
                    additionalProperties:
                      type: string
                    description: |-
                      Labels that a volume of the pool must have, all of them. It excludes
                      volumes.
                    maxProperties: 16
                    type: object
                  volumes:
                    description: Names of volumes of the pool. It excludes volumeSelector.
                    items:
                      maxLength: 63
                      minLength: 1
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                type: object
                x-kubernetes-validations:
                - message: volumes and volumeSelector exclude each other; keep one
                    of them
                  rule: '!(has(self.volumes) && size(self.volumes) > 0 && has(self.volumeSelector)
                    && size(self.volumeSelector) > 0)'
              topicName:
                description: |-
                  Name of the topic for Kafka clients, if that is not a valid Kubernetes name,
                  such as Orders_v1. The default is metadata.name. It cannot be changed.
                maxLength: 249
                type: string
                x-kubernetes-validations:
                - message: a topic's name consists of the letters a to z and A to
                    Z, digits, '.', '_' and '-', and is not '.' or '..'
                  rule: self.matches('^[a-zA-Z0-9._-]*$') && self != '.' && self !=
                    '..'
            type: object
            x-kubernetes-validations:
            - message: spec.partitions can only grow, and has to stay once it is set;
                keep the number or raise it. Replacing the resource by force (kubectl
                replace --force) empties the topic
              rule: '!has(oldSelf.partitions) || (has(self.partitions) && self.partitions
                >= oldSelf.partitions)'
            - message: spec.topicName cannot be changed, added or removed later; put
                the old value back. For another name, create a second KafkaTopic and
                copy the records
              rule: '(has(self.topicName) ? self.topicName : "") == (has(oldSelf.topicName)
                ? oldSelf.topicName : "")'
          status:
            description: Observed state of the topic. kaas writes it.
            properties:
              conditions:
                description: |-
                  Conditions of the topic. Ready says whether the topic matches the spec, and
                  if not, what to do.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              observedGeneration:
                description: |-
                  The metadata.generation that this status describes. If it is lower, the last
                  change is not applied yet.
                format: int64
                type: integer
              partitionCount:
                description: Number of partitions that exist.
                format: int32
                type: integer
              partitionsOutsideSpec:
                description: |-
                  Number of partitions on a volume that spec.storage does not allow. They stay
                  there until the annotation kaas.rs/migrate-to-volume moves them.
                format: int32
                type: integer
              partitionsToMove:
                description: Number of partitions that are still to move to another
                  volume.
                format: int32
                type: integer
              topicId:
                description: |-
                  Id of the topic, a UUID. A topic that is deleted and created again gets
                  another.
                maxLength: 36
                type: string
              topicName:
                description: Name of the topic for Kafka clients.
                maxLength: 249
                type: string
              volume:
                description: Volumes that hold the topic, separated by commas.
                maxLength: 4096
                type: string
              volumeAssignments:
                additionalProperties:
                  type: string
                description: Volume of each partition, by the partition's number.
                maxProperties: 10000
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name has more than the 249 characters that Kafka allows
            for a topic; use a shorter one or set spec.topicName
          rule: size(self.metadata.name) <= 249 || (has(self.spec.topicName) && self.spec.topicName
            != "")
        - message: spec.partitions is less than the partitions that the topic has
            (status.partitionCount), and partitions can only grow; set that number
            or more
          rule: '!has(self.spec.partitions) || (has(oldSelf.spec.partitions) && self.spec.partitions
            == oldSelf.spec.partitions) || !has(oldSelf.status) || !has(oldSelf.status.partitionCount)
            || self.spec.partitions >= oldSelf.status.partitionCount'
    served: true
    storage: true
    subresources:
      status: {}
