---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkaclusters.kaas.rs
spec:
  group: kaas.rs
  names:
    categories:
    - kaas
    kind: KafkaCluster
    listKind: KafkaClusterList
    plural: kafkaclusters
    shortNames:
    - kkc
    singular: kafkacluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Whether clients are served
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: Why the cluster is ready or not
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - description: Ready and wanted brokers
      jsonPath: .status.brokers
      name: Brokers
      type: string
    - description: Pod of the active controller
      jsonPath: .status.controller
      name: Controller
      type: string
    - description: Version of kaas on the active controller
      jsonPath: .status.version
      name: Version
      type: string
    - description: Partitions without a leader
      jsonPath: .status.leaderlessPartitions
      name: Leaderless
      type: integer
    - description: Where clients of the first listener connect
      jsonPath: .status.listeners[0].bootstrapServers
      name: Bootstrap
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Format level of the cluster's files
      jsonPath: .status.formatLevel
      name: Format
      priority: 1
      type: integer
    - description: Deleted topics that can be restored
      jsonPath: .status.deletedTopicCount
      name: Restorable
      priority: 1
      type: integer
    - description: Age of the last backup
      jsonPath: .status.lastBackupTime
      name: Backup
      priority: 1
      type: date
    - description: Conditions that need attention
      jsonPath: .status.warnings
      name: Warnings
      priority: 1
      type: string
    - description: What is missing
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          KafkaCluster declares how clients reach the brokers. The operator creates the
          Services, routes and certificates for that. The Helm chart renders this
          resource and owns the brokers, so change it with helm upgrade. metadata.name is
          the name of the brokers' StatefulSet. Deleting a KafkaCluster deletes no records.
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
            description: The brokers and their listeners.
            properties:
              clusterDomain:
                description: |-
                  DNS domain of the Kubernetes cluster, usually cluster.local. Without it, the
                  names of Services end in .svc.
                maxLength: 253
                type: string
              listeners:
                description: The ports on which every broker accepts clients.
                items:
                  description: Listener is a port on which every broker accepts clients.
                    Its fields have Strimzi's names.
                  properties:
                    authentication:
                      description: How clients authenticate. Without it, they are
                        anonymous.
                      properties:
                        clientCa:
                          description: |-
                            For tls: the CAs of client certificates. Without it, the listener trusts the
                            CA with which the operator signs the certificates of users.
                          properties:
                            certificate:
                              description: Key of the certificates in the Secret.
                                The default is ca.crt.
                              maxLength: 253
                              type: string
                            secretName:
                              description: Name of a Secret with the CAs' certificates
                                in PEM, in the same namespace.
                              maxLength: 253
                              minLength: 1
                              type: string
                            trustOperatorCa:
                              description: Whether the listener also accepts the certificates
                                that the operator issues.
                              type: boolean
                          required:
                          - secretName
                          type: object
                        type:
                          description: |-
                            scram-sha-512, scram-sha-256 and plain: with a password. tls: with a
                            certificate. oauth: with a token.
                          enum:
                          - scram-sha-512
                          - scram-sha-256
                          - plain
                          - tls
                          - oauth
                          type: string
                      required:
                      - type
                      type: object
                    configuration:
                      description: Certificate, addresses and details of the Services.
                      properties:
                        advertisedHostTemplate:
                          description: |-
                            Host that each broker advertises, such as broker-{nodeId}.example.com.
                            {nodePodName} stands for the name of its pod.
                          maxLength: 253
                          type: string
                        advertisedPortTemplate:
                          description: |-
                            Port that each broker advertises: a number, or a formula with +, - and *, such
                            as 9000 + {nodeId}.
                          maxLength: 64
                          type: string
                          x-kubernetes-validations:
                          - message: write a number, or a formula with +, - and *,
                              such as 9000 + {nodeId}
                            rule: self.matches('^ *([0-9]{1,5}|[{]nodeId[}])( *[-+*]
                              *([0-9]{1,5}|[{]nodeId[}]))* *$')
                        allocateLoadBalancerNodePorts:
                          description: 'For loadbalancer: false if the load balancer
                            needs no node ports.'
                          type: boolean
                        bootstrap:
                          description: Settings of the address that clients connect
                            to first.
                          properties:
                            alternativeNames:
                              description: Further DNS names and IP addresses for
                                the brokers' certificate.
                              items:
                                maxLength: 253
                                type: string
                              maxItems: 64
                              type: array
                            annotations:
                              additionalProperties:
                                type: string
                              description: Annotations of the Service and the route.
                              type: object
                            host:
                              description: |-
                                For tlsroute and route: host name of the route. For the bootstrap address of
                                other types: your own DNS name for it.
                              maxLength: 253
                              type: string
                            labels:
                              additionalProperties:
                                type: string
                              description: Labels of the Service and the route.
                              type: object
                            loadBalancerIP:
                              description: 'For loadbalancer: the IP address to ask
                                for.'
                              maxLength: 45
                              type: string
                            nodePort:
                              description: 'For nodeport: the port on the nodes. Without
                                it, Kubernetes chooses one.'
                              format: int32
                              maximum: 65535
                              minimum: 1
                              type: integer
                          type: object
                        brokerCertChainAndKey:
                          description: Your own Secret with the brokers' certificate.
                          properties:
                            certificate:
                              description: Key of the certificate chain in the Secret.
                                The default is tls.crt.
                              maxLength: 253
                              type: string
                            key:
                              description: Key of the private key in the Secret. The
                                default is tls.key.
                              maxLength: 253
                              type: string
                            secretName:
                              description: Name of the Secret, in the same namespace.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - secretName
                          type: object
                        brokers:
                          description: Settings of single brokers. They override the
                            templates.
                          items:
                            description: BrokerConfiguration holds the settings of
                              one broker.
                            properties:
                              advertisedHost:
                                description: Host that the broker advertises.
                                maxLength: 253
                                type: string
                              advertisedPort:
                                description: Port that the broker advertises.
                                format: int32
                                maximum: 65535
                                minimum: 1
                                type: integer
                              annotations:
                                additionalProperties:
                                  type: string
                                description: Annotations of the Service and the route.
                                type: object
                              broker:
                                description: Node id of the broker, which is the number
                                  of its pod.
                                format: int32
                                minimum: 0
                                type: integer
                              host:
                                description: |-
                                  For tlsroute and route: host name of the route. For the bootstrap address of
                                  other types: your own DNS name for it.
                                maxLength: 253
                                type: string
                              labels:
                                additionalProperties:
                                  type: string
                                description: Labels of the Service and the route.
                                type: object
                              loadBalancerIP:
                                description: 'For loadbalancer: the IP address to
                                  ask for.'
                                maxLength: 45
                                type: string
                              nodePort:
                                description: 'For nodeport: the port on the nodes.
                                  Without it, Kubernetes chooses one.'
                                format: int32
                                maximum: 65535
                                minimum: 1
                                type: integer
                            required:
                            - broker
                            type: object
                          maxItems: 1000
                          type: array
                          x-kubernetes-list-map-keys:
                          - broker
                          x-kubernetes-list-type: map
                        class:
                          description: 'For loadbalancer: loadBalancerClass of the
                            Services.'
                          maxLength: 317
                          type: string
                        createBootstrapService:
                          description: |-
                            For loadbalancer: false saves one load balancer. Clients then bootstrap from
                            the addresses of the brokers.
                          type: boolean
                        externalTrafficPolicy:
                          description: 'For nodeport and loadbalancer: Local preserves
                            the addresses of clients.'
                          enum:
                          - Local
                          - Cluster
                          type: string
                        hostTemplate:
                          description: |-
                            For tlsroute and route: host name of each broker's route, such as
                            broker-{nodeId}.example.com.
                          maxLength: 253
                          type: string
                          x-kubernetes-validations:
                          - message: each broker needs its own host; put {nodeId}
                              or {nodePodName} into the template
                            rule: self.contains('{nodeId}') || self.contains('{nodePodName}')
                        ipFamilies:
                          description: ipFamilies of the Services.
                          items:
                            enum:
                            - IPv4
                            - IPv6
                            type: string
                          maxItems: 2
                          type: array
                        ipFamilyPolicy:
                          description: ipFamilyPolicy of the Services.
                          enum:
                          - SingleStack
                          - PreferDualStack
                          - RequireDualStack
                          type: string
                        issuerRef:
                          description: Issuer of cert-manager that signs the brokers'
                            certificate.
                          properties:
                            group:
                              description: API group of the issuer. The default is
                                cert-manager.io.
                              maxLength: 253
                              type: string
                            kind:
                              description: Issuer (the default), ClusterIssuer, or
                                the kind of an external issuer.
                              maxLength: 63
                              type: string
                            name:
                              description: Name of the issuer.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                        loadBalancerSourceRanges:
                          description: 'For loadbalancer: the networks that may connect,
                            such as 192.0.2.0/24.'
                          items:
                            type: string
                          maxItems: 256
                          type: array
                        parentRefs:
                          description: 'For tlsroute: the Gateways that the routes
                            attach to.'
                          items:
                            description: ParentReference names what a route attaches
                              to, as in the Gateway API.
                            properties:
                              group:
                                description: API group of the parent. The default
                                  is gateway.networking.k8s.io.
                                maxLength: 253
                                type: string
                              kind:
                                description: Kind of the parent. The default is Gateway.
                                maxLength: 63
                                type: string
                              name:
                                description: Name of the parent.
                                maxLength: 253
                                minLength: 1
                                type: string
                              namespace:
                                description: Namespace of the parent. The default
                                  is that of the cluster.
                                maxLength: 63
                                type: string
                              port:
                                description: Port of the Gateway. Clients are sent
                                  to that of the first parent, or to 443.
                                format: int32
                                maximum: 65535
                                minimum: 1
                                type: integer
                              sectionName:
                                description: Name of one listener of the Gateway.
                                maxLength: 253
                                type: string
                            required:
                            - name
                            type: object
                          maxItems: 32
                          minItems: 1
                          type: array
                        perBrokerAnnotationsTemplate:
                          additionalProperties:
                            type: string
                          description: |-
                            Annotations of each broker's Service and route. Values may contain {nodeId}
                            and {nodePodName}.
                          type: object
                        perBrokerLabelsTemplate:
                          additionalProperties:
                            type: string
                          description: |-
                            Labels of each broker's Service and route. Values may contain {nodeId} and
                            {nodePodName}.
                          type: object
                        preferredNodePortAddressType:
                          description: |-
                            For nodeport: which address of its node a broker advertises. Without it, or if
                            the node has none of this type, that is the node's primary IP address.
                          enum:
                          - ExternalIP
                          - ExternalDNS
                          - InternalIP
                          - InternalDNS
                          - Hostname
                          type: string
                      type: object
                      x-kubernetes-validations:
                      - message: issuerRef and brokerCertChainAndKey exclude each
                          other; keep one of them
                        rule: '!(has(self.issuerRef) && has(self.brokerCertChainAndKey))'
                    name:
                      description: 'Name of the listener: 1 to 11 lower-case letters
                        and digits.'
                      maxLength: 11
                      pattern: ^[a-z0-9]+$
                      type: string
                    port:
                      description: Port in the brokers' pods and of the listener's
                        Services.
                      format: int32
                      maximum: 65535
                      minimum: 1024
                      type: integer
                      x-kubernetes-validations:
                      - message: brokers use the port 8080 themselves; choose another
                          one
                        rule: self != 8080
                    tls:
                      description: |-
                        Whether the brokers encrypt connections. The operator's CA signs their
                        certificate, unless configuration has issuerRef or brokerCertChainAndKey.
                      type: boolean
                    type:
                      description: |-
                        internal: by the DNS names of the pods. cluster-ip, nodeport, loadbalancer: by
                        a Service of that type for each broker. tlsroute: through a Gateway, by a
                        host name for each broker. route: the same through OpenShift's router.
                      enum:
                      - internal
                      - cluster-ip
                      - nodeport
                      - loadbalancer
                      - tlsroute
                      - route
                      type: string
                  required:
                  - name
                  - port
                  - tls
                  - type
                  type: object
                  x-kubernetes-validations:
                  - message: 'authentication of type tls needs tls: true'
                    rule: self.tls || !has(self.authentication) || self.authentication.type
                      != 'tls'
                  - message: 'issuerRef and brokerCertChainAndKey need tls: true'
                    rule: self.tls || !has(self.configuration) || !(has(self.configuration.issuerRef)
                      || has(self.configuration.brokerCertChainAndKey))
                  - message: type tlsroute needs configuration.parentRefs, configuration.bootstrap.host,
                      and configuration.hostTemplate or a host for each of configuration.brokers
                    rule: self.type != 'tlsroute' || has(self.configuration) && has(self.configuration.parentRefs)
                      && has(self.configuration.bootstrap) && has(self.configuration.bootstrap.host)
                      && (has(self.configuration.hostTemplate) || has(self.configuration.brokers))
                  - message: parentRefs and hostTemplate are for type tlsroute, and
                      hostTemplate also for route; other types take advertisedHostTemplate
                    rule: self.type == 'tlsroute' || !has(self.configuration) || !(has(self.configuration.parentRefs)
                      || self.type != 'route' && has(self.configuration.hostTemplate))
                  - message: 'type route needs tls: true, because the router finds
                      a broker by the host name in the TLS handshake'
                    rule: self.tls || self.type != 'route'
                  - message: class, loadBalancerSourceRanges, allocateLoadBalancerNodePorts
                      and createBootstrapService are for type loadbalancer; remove
                      them or change the type
                    rule: self.type == 'loadbalancer' || !has(self.configuration)
                      || !(has(self.configuration.class) || has(self.configuration.loadBalancerSourceRanges)
                      || has(self.configuration.allocateLoadBalancerNodePorts) ||
                      has(self.configuration.createBootstrapService))
                  - message: nodePort and preferredNodePortAddressType are for type
                      nodeport; remove them or change the type
                    rule: self.type == 'nodeport' || !has(self.configuration) || !(has(self.configuration.preferredNodePortAddressType)
                      || has(self.configuration.bootstrap) && has(self.configuration.bootstrap.nodePort)
                      || has(self.configuration.brokers) && self.configuration.brokers.exists(b,
                      has(b.nodePort)))
                  - message: externalTrafficPolicy is for the types nodeport and loadbalancer;
                      remove it or change the type
                    rule: self.type in ['nodeport', 'loadbalancer'] || !has(self.configuration)
                      || !has(self.configuration.externalTrafficPolicy)
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
                x-kubernetes-validations:
                - message: two listeners have the same port; give each its own
                  rule: self.all(a, self.exists_one(b, a.port == b.port))
              maxReplicas:
                description: |-
                  Highest number of brokers that an autoscaler may run. Certificates name all of
                  them in advance, where their host names follow from the listener.
                format: int32
                maximum: 1000
                minimum: 0
                type: integer
              podSelector:
                additionalProperties:
                  type: string
                description: Labels that select the brokers' pods.
                maxProperties: 16
                minProperties: 1
                type: object
              replicas:
                description: |-
                  Number of brokers in the chart's values. It does not scale them, and the
                  operator follows the StatefulSet if that was scaled to another number.
                  With 0, the listeners keep the Services and addresses that they have.
                format: int32
                maximum: 1000
                minimum: 0
                type: integer
            required:
            - listeners
            - podSelector
            - replicas
            type: object
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: no operator has reported yet. If this lasts, its pod cannot
                  start (image, quota, LimitRange, Pod Security, no node), or cannot
                  reach the Kubernetes API server (egress policy); see kubectl describe
                  replicasets,pods -l app.kubernetes.io/component=operator
                reason: NoOperator
                status: Unknown
                type: Ready
            description: |-
              Whether clients are served, and where they connect. The operator and the
              active controller write it. Until then, Ready is Unknown.
            properties:
              brokers:
                description: Ready and wanted brokers for display, such as 2/3.
                type: string
              conditions:
                description: |-
                  Ready is true when a broker is ready, every partition has a leader, and every
                  listener has its addresses, routes and certificate. It is Unknown while no
                  operator runs. Each kind of problem has a condition while it lasts. DataMissing,
                  VolumeFull, CoordinatorDamaged and TieringStopped make Ready false. CAExpiring
                  means that a provided CA expires within 28 days, or has expired. Blocked says
                  why a pod, a Job or a volume of the release does not reach its declared state.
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
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              controller:
                description: Pod of the active controller. It is absent while there
                  is none.
                type: string
              deletedTopicCount:
                description: Number of all deleted topics that can still be restored.
                format: int32
                type: integer
              deletedTopics:
                description: 'Deleted topics that can still be restored: the 1,000
                  with the most time left.'
                items:
                  description: DeletedTopic is a topic whose KafkaTopic was deleted,
                    and whose records are kept.
                  properties:
                    sizeBytes:
                      description: Size of its files. It is absent until they have
                        been read.
                      format: int64
                      type: integer
                    timeLeft:
                      description: |-
                        Time until the records are deleted, rounded down to minutes. It passes only
                        while the cluster has a controller. A full volume deletes them earlier,
                        unless the topic is tiered.
                      type: string
                    topicId:
                      description: A KafkaTopic with this value in the annotation
                        kaas.rs/topic-id restores the topic.
                      type: string
                    topicName:
                      description: Name of the topic in Kafka.
                      type: string
                  required:
                  - timeLeft
                  - topicId
                  - topicName
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - topicId
                x-kubernetes-list-type: map
              fencedBrokers:
                description: Node ids of the brokers that the active controller has
                  fenced.
                items:
                  format: int32
                  type: integer
                type: array
                x-kubernetes-list-type: set
              formatLevel:
                description: |-
                  Format level of the cluster's files. The chart refuses an upgrade from a
                  level below 5.
                format: int32
                type: integer
              lastBackupTime:
                description: |-
                  Time of the snapshot that the last complete backup has saved. It is absent
                  before the first backup.
                format: date-time
                type: string
              leaderlessPartitions:
                description: |-
                  Number of partitions that have been without a leader for 5 seconds. It is
                  absent while brokers run without a controller.
                format: int32
                type: integer
              listeners:
                description: What clients need to connect, in the order of spec.listeners.
                items:
                  description: ListenerStatus is what clients of one listener need
                    to connect.
                  properties:
                    addresses:
                      description: The addresses in bootstrapServers.
                      items:
                        description: ListenerAddress is an address that clients connect
                          to.
                        properties:
                          host:
                            description: DNS name or IP address.
                            type: string
                          port:
                            description: TCP port.
                            format: int32
                            type: integer
                        required:
                        - host
                        - port
                        type: object
                      type: array
                    bootstrapServers:
                      description: Value for a client's bootstrap.servers. It is absent
                        until an address is known.
                      type: string
                    brokers:
                      description: The address that each broker advertises, as far
                        as it is known.
                      items:
                        description: BrokerAddress is the address of one broker.
                        properties:
                          broker:
                            description: Node id of the broker.
                            format: int32
                            type: integer
                          host:
                            description: DNS name or IP address.
                            type: string
                          port:
                            description: TCP port.
                            format: int32
                            type: integer
                        required:
                        - broker
                        - host
                        - port
                        type: object
                      type: array
                    certificates:
                      description: |-
                        Certificates that clients trust, as PEM. They are absent without TLS, and
                        where the listener's Secret does not name its CA, as with a public CA.
                      items:
                        type: string
                      type: array
                    name:
                      description: Name of the listener.
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              observedGeneration:
                description: The metadata.generation that this status describes.
                format: int64
                type: integer
              partitions:
                description: Number of partitions of all topics.
                format: int32
                type: integer
              readyBrokers:
                description: Number of brokers whose pods are ready, without the fenced
                  ones.
                format: int32
                type: integer
              version:
                description: Version of kaas on the active controller, or on the last
                  one.
                type: string
              warnings:
                description: |-
                  Types of the conditions that need attention, for display, such as
                  BackupFailed,Blocked.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the Service CLUSTER-LISTENER-bootstrap would have more than 63
            characters; shorten the name of the listener or of the cluster
          rule: self.spec.listeners.all(l, l.type == 'internal' || size(self.metadata.name)
            + size(l.name) <= 52)
    served: true
    storage: true
    subresources:
      status: {}
