---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkausers.kaas.rs
spec:
  group: kaas.rs
  names:
    categories:
    - kaas
    kind: KafkaUser
    listKind: KafkaUserList
    plural: kafkausers
    shortNames:
    - kku
    singular: kafkauser
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: How the user proves who it is
      jsonPath: .spec.authentication.type
      name: Authentication
      type: string
    - description: How the user is authorized
      jsonPath: .spec.authorization.type
      name: Authorization
      type: string
    - description: Whether the user is as declared
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: Why the user is ready or not
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Secret with what the user needs to connect
      jsonPath: .status.secret
      name: Secret
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KafkaUser declares a user of the cluster with its authentication, ACLs and
          quotas. metadata.name is the user's name. Deleting a KafkaUser revokes its
          access.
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
            description: Desired state of the user.
            properties:
              authentication:
                description: |-
                  How the user authenticates. Omit it if another system authenticates the
                  user, as with OAuth.
                properties:
                  certificateRef:
                    description: |-
                      Secret with a certificate from elsewhere in tls.crt. The operator issues
                      none then, and checks that its subject is the user's principal.
                    properties:
                      name:
                        description: Name of the object, in the same namespace.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  password:
                    description: |-
                      Secret with the user's password, for the scram types. Without it and without
                      scram, the operator generates a password of 32 characters into the user's
                      Secret.
                    properties:
                      key:
                        description: Key in the Secret whose value is the password.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the Secret, in the same namespace.
                        maxLength: 253
                        minLength: 1
                        type: string
                      valueFrom:
                        description: Strimzi's way to write name and key.
                        properties:
                          secretKeyRef:
                            description: Secret and key that hold the password.
                            properties:
                              key:
                                description: Key in the Secret whose value is the
                                  password.
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                description: Name of the Secret, in the same namespace.
                                maxLength: 253
                                minLength: 1
                                type: string
                              optional:
                                description: Accepted for manifests of Strimzi. The
                                  Secret is always required.
                                type: boolean
                            required:
                            - key
                            - name
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: 'name the Secret and the key in it, for example password:
                        {name: my-secret, key: password}; valueFrom takes the place
                        of both'
                      rule: 'has(self.valueFrom) ? !has(self.name) && !has(self.key)
                        : has(self.name) && has(self.key)'
                  renewalDays:
                    description: Days before expiry at which the certificate is renewed.
                      The default is 30.
                    format: int32
                    minimum: 1
                    type: integer
                  scram:
                    description: |-
                      Credential that was derived from the password elsewhere, so that the cluster
                      never sees the password.
                    properties:
                      iterations:
                        description: Iterations with which the keys were derived,
                          4096 to 16384.
                        format: int32
                        maximum: 16384
                        minimum: 4096
                        type: integer
                      salt:
                        description: Salt of the credential, in base64.
                        format: byte
                        maxLength: 1024
                        minLength: 1
                        type: string
                      serverKey:
                        description: ServerKey of RFC 5802, in base64.
                        format: byte
                        maxLength: 128
                        minLength: 1
                        type: string
                      storedKey:
                        description: StoredKey of RFC 5802, in base64.
                        format: byte
                        maxLength: 128
                        minLength: 1
                        type: string
                    required:
                    - iterations
                    - salt
                    - serverKey
                    - storedKey
                    type: object
                  type:
                    description: |-
                      scram-sha-512 and scram-sha-256: a password. tls: a certificate that the
                      operator issues. tls-external: a certificate from another CA.
                    enum:
                    - scram-sha-512
                    - scram-sha-256
                    - tls
                    - tls-external
                    type: string
                  validityDays:
                    description: Validity of the user's certificate in days. The default
                      is 365.
                    format: int32
                    maximum: 36500
                    minimum: 1
                    type: integer
                required:
                - type
                type: object
                x-kubernetes-validations:
                - message: password and scram are for the types scram-sha-512 and
                    scram-sha-256; remove them or change the type
                  rule: self.type in ['scram-sha-512', 'scram-sha-256'] || !(has(self.password)
                    || has(self.scram))
                - message: certificateRef is for the types tls and tls-external; remove
                    it or change the type
                  rule: self.type in ['tls', 'tls-external'] || !has(self.certificateRef)
                - message: password and scram exclude each other; keep one of them
                  rule: '!(has(self.password) && has(self.scram))'
                - message: validityDays and renewalDays are for the type tls; remove
                    them or change the type
                  rule: self.type == 'tls' || !(has(self.validityDays) || has(self.renewalDays))
                - message: renewalDays (30 unless set) has to be less than validityDays
                    (365 unless set)
                  rule: '(has(self.renewalDays) ? self.renewalDays : 30) < (has(self.validityDays)
                    ? self.validityDays : 365)'
              authorization:
                description: ACLs of the user.
                properties:
                  acls:
                    description: |-
                      ACLs that allow or deny operations, 1024 at most. An operation that no ACL
                      allows is denied, and deny wins over allow.
                    items:
                      description: |-
                        ACLRule allows or denies operations on a resource. Empty fields stand for the defaults that their
                        comments name, which readers apply; the stored object stays as written.
                      properties:
                        host:
                          description: |-
                            IP address of the clients to which the ACL applies. The default, *, means
                            all.
                          maxLength: 255
                          type: string
                        operation:
                          description: Strimzi's older way to write a single operation.
                          enum:
                          - Read
                          - Write
                          - Create
                          - Delete
                          - Alter
                          - Describe
                          - ClusterAction
                          - AlterConfigs
                          - DescribeConfigs
                          - IdempotentWrite
                          - All
                          maxLength: 16
                          type: string
                        operations:
                          description: |-
                            Operations to allow or deny: Read, Write, Create, Delete, Alter, Describe,
                            ClusterAction, AlterConfigs, DescribeConfigs, IdempotentWrite or All. Which
                            ones apply depends on the resource.
                          items:
                            enum:
                            - Read
                            - Write
                            - Create
                            - Delete
                            - Alter
                            - Describe
                            - ClusterAction
                            - AlterConfigs
                            - DescribeConfigs
                            - IdempotentWrite
                            - All
                            maxLength: 16
                            type: string
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        resource:
                          description: Resource to which the ACL applies.
                          properties:
                            name:
                              description: |-
                                Name of the topic, group or transactional id; * stands for all. Ignored for
                                the cluster.
                              maxLength: 1024
                              type: string
                            patternType:
                              description: 'literal (the default): name is the whole
                                name. prefix: name is a prefix.'
                              enum:
                              - literal
                              - prefix
                              type: string
                            type:
                              description: topic, group, cluster or transactionalId.
                              enum:
                              - topic
                              - group
                              - cluster
                              - transactionalId
                              type: string
                          required:
                          - type
                          type: object
                          x-kubernetes-validations:
                          - message: 'name the resource of the rule, for example resource:
                              {type: topic, name: orders}; the name * stands for all'
                            rule: self.type == 'cluster' || (has(self.name) && self.name
                              != "")
                        type:
                          description: allow (the default) or deny.
                          enum:
                          - allow
                          - deny
                          type: string
                      required:
                      - resource
                      type: object
                      x-kubernetes-validations:
                      - message: a rule for a topic takes the operations Read, Write,
                          Create, Delete, Alter, Describe, AlterConfigs, DescribeConfigs
                          and All
                        rule: 'self.resource.type != ''topic'' || (has(self.operations)
                          ? self.operations.all(o, o in [''All'', ''Alter'', ''AlterConfigs'',
                          ''Create'', ''Delete'', ''Describe'', ''DescribeConfigs'',
                          ''Read'', ''Write'']) : !has(self.operation) || self.operation
                          in [''All'', ''Alter'', ''AlterConfigs'', ''Create'', ''Delete'',
                          ''Describe'', ''DescribeConfigs'', ''Read'', ''Write''])'
                      - message: a rule for a group takes the operations Read, Describe,
                          Delete, AlterConfigs, DescribeConfigs and All
                        rule: 'self.resource.type != ''group'' || (has(self.operations)
                          ? self.operations.all(o, o in [''All'', ''AlterConfigs'',
                          ''Delete'', ''Describe'', ''DescribeConfigs'', ''Read''])
                          : !has(self.operation) || self.operation in [''All'', ''AlterConfigs'',
                          ''Delete'', ''Describe'', ''DescribeConfigs'', ''Read''])'
                      - message: a rule for a transactionalId takes the operations
                          Write, Describe and All
                        rule: 'self.resource.type != ''transactionalId'' || (has(self.operations)
                          ? self.operations.all(o, o in [''All'', ''Describe'', ''Write''])
                          : !has(self.operation) || self.operation in [''All'', ''Describe'',
                          ''Write''])'
                      - message: a rule for the cluster takes the operations Create,
                          Alter, Describe, AlterConfigs, DescribeConfigs, ClusterAction,
                          IdempotentWrite and All
                        rule: 'self.resource.type != ''cluster'' || (has(self.operations)
                          ? self.operations.all(o, o in [''All'', ''Alter'', ''AlterConfigs'',
                          ''ClusterAction'', ''Create'', ''Describe'', ''DescribeConfigs'',
                          ''IdempotentWrite'']) : !has(self.operation) || self.operation
                          in [''All'', ''Alter'', ''AlterConfigs'', ''ClusterAction'',
                          ''Create'', ''Describe'', ''DescribeConfigs'', ''IdempotentWrite''])'
                      - message: 'name the operations of the rule, for example operations:
                          [Read, Describe]; operation takes their place and excludes
                          them'
                        rule: has(self.operations) != has(self.operation)
                    maxItems: 1024
                    type: array
                    x-kubernetes-list-type: atomic
                  type:
                    description: Type of authorization. The only one is simple, which
                      uses acls.
                    enum:
                    - simple
                    type: string
                required:
                - type
                type: object
              principal:
                description: |-
                  Principal of the ACLs, if it is not the user with this resource's name:
                  User:* for all users, a token group such as Group:ops, or a certificate's
                  subject such as User:CN=ada,O=example.
                maxLength: 1024
                pattern: ^[^:]+:.+$
                type: string
              quotas:
                description: Quotas of the user.
                properties:
                  consumerByteRate:
                    description: Strimzi's name of consumerMaxByteRatePerBroker.
                    format: int64
                    minimum: 0
                    type: integer
                  consumerMaxByteRatePerBroker:
                    description: Bytes per second that the user may consume from each
                      broker.
                    format: int64
                    minimum: 0
                    type: integer
                  controllerMutationRate:
                    description: Partitions per second that the user may create or
                      delete.
                    minimum: 0
                    type: number
                  producerByteRate:
                    description: Strimzi's name of producerMaxByteRatePerBroker.
                    format: int64
                    minimum: 0
                    type: integer
                  producerMaxByteRatePerBroker:
                    description: Bytes per second that the user may produce to each
                      broker.
                    format: int64
                    minimum: 0
                    type: integer
                  requestPercentage:
                    description: |-
                      Share of the time of one processor thread that the user's requests may take
                      on each broker, in percent: 200 is the time of two threads.
                    format: int32
                    maximum: 1000000
                    minimum: 0
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: producerMaxByteRatePerBroker and producerByteRate are the
                    same quota; keep one of them
                  rule: '!(has(self.producerMaxByteRatePerBroker) && has(self.producerByteRate))'
                - message: consumerMaxByteRatePerBroker and consumerByteRate are the
                    same quota; keep one of them
                  rule: '!(has(self.consumerMaxByteRatePerBroker) && has(self.consumerByteRate))'
              secretNamespaces:
                description: |-
                  Namespaces that get a copy of the user's Secret, 64 at most. Each must be
                  in the chart's users.secretNamespaces. A password from a Secret is copied
                  only if that Secret has the label kaas.rs/copy-password=true.
                items:
                  maxLength: 63
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-list-type: set
              template:
                description: Additions to the objects that the operator creates for
                  the user.
                properties:
                  secret:
                    description: Additions to the user's Secret.
                    properties:
                      metadata:
                        description: Labels and annotations of the Secret.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations to put on the Secret, 64 at most.
                            maxProperties: 64
                            type: object
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels to put on the Secret, 64 at most.
                            maxProperties: 64
                            type: object
                        type: object
                    type: object
                type: object
            type: object
            x-kubernetes-validations:
            - message: this user has no Secret to copy; remove secretNamespaces, or
                give the user a password or a certificate from the operator
              rule: '!has(self.secretNamespaces) || size(self.secretNamespaces) ==
                0 || has(self.authentication) && self.authentication.type != ''tls-external''
                && !has(self.authentication.certificateRef)'
          status:
            description: Observed state of the user. kaas writes it.
            properties:
              appliedPasswordRevision:
                description: |-
                  Name of the SCRAM verifier that the brokers use. A new password appears in
                  the user's Secret when this equals passwordRevision.
                maxLength: 64
                type: string
              conditions:
                description: |-
                  Conditions of the user. Ready says whether the user matches the spec, and if
                  not, what to do.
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
              passwordRevision:
                description: Random name of the newest SCRAM verifier. The operator
                  writes it.
                maxLength: 64
                type: string
              secret:
                description: Name of the Secret with the user's credentials and connection
                  settings.
                maxLength: 253
                type: string
              username:
                description: Name of the user for the cluster, the principal without
                  its "User:".
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: metadata.name of a user with a certificate (type tls) has to be
            at most 64 characters long, as the certificate's common name
          rule: '!has(self.spec.authentication) || self.spec.authentication.type !=
            ''tls'' || size(self.metadata.name) <= 64'
    served: true
    storage: true
    subresources:
      status: {}
