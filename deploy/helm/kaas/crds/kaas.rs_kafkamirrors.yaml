---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkamirrors.kaas.rs
spec:
  group: kaas.rs
  names:
    categories:
    - kaas
    kind: KafkaMirror
    listKind: KafkaMirrorList
    plural: kafkamirrors
    shortNames:
    - kkm
    singular: kafkamirror
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Topics of the mirror
      jsonPath: .status.topicCount
      name: Topics
      type: integer
    - description: Topics that accept writes
      jsonPath: .status.promotedTopicCount
      name: Promoted
      type: integer
    - description: Records that are still to be copied
      jsonPath: .status.lagRecords
      name: Lag
      type: integer
    - description: Whether the mirror works as declared
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: State of the mirror, or why it is not ready
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Cluster id of the source
      jsonPath: .status.sourceClusterId
      name: Source
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KafkaMirror copies topics and group offsets from another Kafka cluster, at
          the same offsets. The topics are read-only until they are promoted. Deleting
          a KafkaMirror pauses the mirror, and never promotes or deletes a topic.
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
            description: Desired state of the mirror.
            properties:
              excludeTopics:
                description: Regular expression for the topics to leave out. The default
                  is `__.*`.
                maxLength: 4096
                type: string
              followAcls:
                description: |-
                  Copies the source's ACLs and quotas, and removes those that it revokes,
                  until all topics are promoted. It leaves out the principals of KafkaUsers,
                  and this cluster's own administrators. One mirror of a cluster can set it.
                type: boolean
              groups:
                description: |-
                  Regular expression for the groups whose offsets are copied. The default is
                  all.
                maxLength: 4096
                type: string
              maxBytesPerSecond:
                description: Bytes per second that each broker may fetch. The default
                  is no limit.
                format: int64
                minimum: 0
                type: integer
              paused:
                description: Stops the copying. The topics stay readable.
                type: boolean
              promote:
                description: Makes topics writable and ends their mirroring, which
                  is final.
                properties:
                  excludeGroups:
                    description: |-
                      Regular expression for the groups that stay on the source. The promotion
                      does not wait for them.
                    maxLength: 4096
                    type: string
                  excludeTopics:
                    description: |-
                      Regular expression for the topics that "*" leaves out. They stay
                      read-only, and keep following the source.
                    maxLength: 4096
                    type: string
                  force:
                    description: |-
                      Promotes at once, without asking the source. Records that are not copied
                      yet are lost.
                    type: boolean
                  topics:
                    description: |-
                      Names of topics, or "*" for all. Removing a name cancels a promotion that
                      still waits.
                    items:
                      maxLength: 249
                      pattern: ^([a-zA-Z0-9._-]+|[*])$
                      type: string
                    maxItems: 1000
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                    x-kubernetes-validations:
                    - message: '''*'' promotes all topics; remove it or the other
                        names'
                      rule: size(self) == 1 || !('*' in self)
                required:
                - topics
                type: object
              sourceSecret:
                description: |-
                  Name of a Secret whose key client.properties has Kafka client properties
                  for the source, with bootstrap.servers. Certificates must be inline PEM.
                  The chart's mirrors.secrets must list the Secret.
                maxLength: 253
                minLength: 1
                type: string
              topics:
                description: |-
                  Regular expression for the whole names of the topics to copy. The default
                  is all. A change does not stop topics that are already mirrored.
                maxLength: 4096
                type: string
            required:
            - sourceSecret
            type: object
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: no broker has read this KafkaMirror yet; check that the chart's
                  mirrors.secrets lists its Secret
                reason: Pending
                status: Unknown
                type: Ready
            description: Observed state of the mirror. kaas writes it.
            properties:
              conditions:
                description: |-
                  Conditions of the mirror. Ready says whether it works as declared, and
                  Promoted whether the topics of spec.promote accept writes.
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
              lagRecords:
                description: |-
                  Records that are still to be copied, updated every 30 seconds. It is absent
                  while the lag of a topic is unknown.
                format: int64
                type: integer
              observedGeneration:
                description: The metadata.generation that this status describes.
                format: int64
                type: integer
              promotedTopicCount:
                description: Number of topics that accept writes.
                format: int32
                type: integer
              sourceClusterId:
                description: Cluster id of the source.
                type: string
              topicCount:
                description: Number of topics, in any state.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
