---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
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
              What the topic shall be. An empty one, {}, makes a topic with the defaults
              of the brokers.
            properties:
              config:
                description: |-
                  Settings of the topic under Kafka's names, for example retention.ms. What is
                  not set here follows the brokers' settings. Values may be text, numbers or
                  booleans.
                maxProperties: 64
                properties:
                  cleanup.policy:
                    description: |-
                      What becomes of old segments: delete drops them by age and size, compact
                      keeps the last record of each key. Both may be named.
                    maxLength: 64
                    type: string
                    x-kubernetes-validations:
                    - message: write delete, compact, or compact,delete
                      rule: self.matches('^ *((compact|delete) *(, *(compact|delete)
                        *)*)?$')
                  cleanupPolicy:
                    description: The same as cleanup.policy, in the spelling of Kubernetes.
                    maxLength: 64
                    type: string
                    x-kubernetes-validations:
                    - message: write delete, compact, or compact,delete
                      rule: self.matches('^ *((compact|delete) *(, *(compact|delete)
                        *)*)?$')
                  compression.type:
                    description: |-
                      Codec in which the topic's records are stored. With producer they stay as
                      they were sent.
                    enum:
                    - uncompressed
                    - zstd
                    - lz4
                    - snappy
                    - gzip
                    - producer
                    type: string
                  delete.retention.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      How long a deletion marker of a compacted topic stays readable, so that a
                      slow consumer still learns of the deletion.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  deleteRetentionMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The same as delete.retention.ms, in the spelling
                      of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  file.delete.delay.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Kafka's pause before an expired file is removed. Stored without effect: kaas
                      removes a file when its last reader is done.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  flush.messages:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Records that may wait for a sync to disk. With 1, the default in kaas,
                      acks=all is answered only after the sync; more trades that promise for
                      speed.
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
                    description: |-
                      Longest time that written records wait for a sync. It counts when
                      flush.messages is above 1, and kaas never waits longer than a second.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  flushMessages:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The same as flush.messages, in the spelling of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  follower.replication.throttled.replicas:
                    description: |-
                      Replicas whose copying Kafka slows down on the receiving side. Stored
                      without effect: there are no replicas to copy.
                    maxLength: 262144
                    type: string
                  index.interval.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Bytes of log between two entries of the offset index. Fewer find an offset
                      with less reading and need a larger index.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  leader.replication.throttled.replicas:
                    description: |-
                      Replicas whose copying Kafka slows down on the sending side. Stored without
                      effect: there are no replicas to copy.
                    maxLength: 262144
                    type: string
                  local.retention.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Bytes of a partition that tiered storage keeps near.
                      Stored without effect.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of -2 or more, without a unit
                      rule: 'type(self) == int ? self >= -2 : self.matches(''^ *([+]?[0-9]+|-0*[12])
                        *$'')'
                  local.retention.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Time that tiered storage keeps a record near. Stored
                      without effect.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of -2 or more, without a unit
                      rule: 'type(self) == int ? self >= -2 : self.matches(''^ *([+]?[0-9]+|-0*[12])
                        *$'')'
                  max.compaction.lag.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Age after which a record of a compacted topic has to be considered by
                      compaction.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  max.message.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Largest record batch that a producer may send, as it travels, compression
                      included.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  message.downconversion.enable:
                    description: |-
                      Whether consumers that only know old record formats get their records
                      converted. If not, they get an error.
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
                    description: |-
                      Left over from when records had several formats. Stored without effect: kaas
                      stores format 2.
                    maxLength: 32
                    type: string
                  message.timestamp.after.max.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      How far a producer's timestamp may lie ahead of the broker's clock; a record
                      beyond it is refused.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  message.timestamp.before.max.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      How far a producer's timestamp may lie behind the broker's clock; a record
                      beyond it is refused.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  message.timestamp.difference.max.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Older form of the limits before and after; it counts where one of those is
                      at its default.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  message.timestamp.type:
                    description: |-
                      Whose clock dates a record: the producer's (CreateTime) or the broker's at
                      arrival (LogAppendTime).
                    enum:
                    - CreateTime
                    - LogAppendTime
                    type: string
                  min.cleanable.dirty.ratio:
                    description: |-
                      Share of a compacted log that must be new before it is compacted again.
                      Lower saves space and costs work.
                    x-kubernetes-preserve-unknown-fields: true
                  min.compaction.lag.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Age that a record of a compacted topic must have before compaction may
                      remove it.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  min.insync.replicas:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      In-sync replicas that Kafka requires for an acknowledgement. kaas stores one copy, and lists at
                      least this many brokers as replicas if the cluster has them.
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
                    description: The same as min.compaction.lag.ms, in the spelling
                      of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  preallocate:
                    description: |-
                      Whether Kafka reserves a segment's space when it creates the file. Stored
                      without effect.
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
                    description: Tiered storage of the topic. Only false is accepted.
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
                    description: |-
                      Size of a partition above which its oldest segments are dropped. A negative
                      number sets no limit.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: 'write a whole number without a unit: bytes, milliseconds
                        or a count'
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                  retention.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: How long records are kept. -1 keeps them for ever.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number without a unit,
                        for example 604800000 for 7 days; -1 sets no limit
                      rule: 'type(self) == int ? self >= -1 : self.matches(''^ *([+]?[0-9]+|-0*1)
                        *$'')'
                  retentionBytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The same as retention.bytes, in the spelling of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: 'write a whole number without a unit: bytes, milliseconds
                        or a count'
                      rule: type(self) == int || self.matches('^ *[+-]?[0-9]+ *$')
                  retentionMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The same as retention.ms, in the spelling of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write milliseconds as a whole number without a unit,
                        for example 604800000 for 7 days; -1 sets no limit
                      rule: 'type(self) == int ? self >= -1 : self.matches(''^ *([+]?[0-9]+|-0*1)
                        *$'')'
                  segment.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Size at which a segment is closed and the next one begins. Retention and
                      compaction work on closed segments.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  segment.index.bytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Kafka's bound on the size of an index file. Stored without effect: indexes
                      grow with their segments.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  segment.jitter.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Kafka's random share of segment.ms that spreads the closing of segments.
                      Stored without effect.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 0 or more, without a unit
                      rule: 'type(self) == int ? self >= 0 : self.matches(''^ *([+]?[0-9]+|-0+)
                        *$'')'
                  segment.ms:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      Age at which a segment is closed even if it is small, so that retention and
                      compaction can reach its records.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  segmentBytes:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The same as segment.bytes, in the spelling of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  segmentMs:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The same as segment.ms, in the spelling of Kubernetes.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: write a whole number of 1 or more, without a unit
                      rule: 'type(self) == int ? self >= 1 : self.matches(''^ *[+]?0*[1-9][0-9]*
                        *$'')'
                  unclean.leader.election.enable:
                    description: |-
                      Whether Kafka may choose a leader that lacks records. Stored without effect:
                      that never happens here.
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
                  Number of partitions, 10000 at most. It can be raised later, but not
                  lowered. Without it, the brokers' setting num.partitions counts when the
                  topic is created.
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
              replicas:
                description: |-
                  How many brokers clients are shown as replicas. It adds no copies:
                  kaas keeps one copy of the records, on the shared volume, whose storage has
                  to protect them.
                format: int32
                maximum: 32767
                minimum: 1
                type: integer
              storage:
                description: |-
                  Volumes that partitions of the topic are made on, in clusters with a pool of
                  volumes. Without it, they are spread over those that are open to all topics.
                  A change counts for new partitions and moves none.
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
                  Name of the topic for Kafka clients, where it is no legal name of a
                  Kubernetes object: for example Orders_v1. Without it, metadata.name is the
                  topic's name. It cannot be changed later.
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
            description: What the topic is. kaas writes it.
            properties:
              conditions:
                description: |-
                  What there is to know about the topic, one condition of each type. Ready
                  says whether the topic is as declared, and if not, what to do.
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
                  Value of metadata.generation that this status speaks of. When it is lower,
                  the last change is not applied yet.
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
                description: Volumes that hold the topic, with commas between them.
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
