# Every value of the chart. `helm install kaas deploy/helm/kaas` works without changing any of them.

image:
  repository: ghcr.io/kaas-rs/kaas
  # Empty: the version that this chart was made for.
  tag: ""
  # Takes the place of the tag, as sha256:…
  digest: ""
  pullPolicy: IfNotPresent
# Secrets for a private registry, as [{name: my-registry}].
imagePullSecrets: []

# The volume on which all brokers keep all records. The claim stays when the release is uninstalled, and
# the next install of the same name takes it again.
storage:
  # A StorageClass whose volumes several nodes can mount, such as one for NFS. Empty: the cluster's default
  # class, which usually gives a volume for one node, so for one broker.
  className: ""
  # ReadWriteMany or ReadWriteOnce. Empty: ReadWriteMany with a className, else ReadWriteOnce. It cannot
  # be changed later. With ReadWriteOnce, all brokers run on one node.
  accessMode: ""
  # It can be raised later if the class allows that, and never lowered.
  size: 10Gi
  # Use this claim instead of making one.
  existingClaim: ""
  mountPath: /data
  # Annotations of every claim that the chart creates, such as those of a backup tool.
  annotations: {}
  # Set this for the first install on restored volumes. No broker starts, and a Job makes the volumes agree.
  # Then set it to false again. docs/operate/backup.md has the commands.
  repair: false
  # A volume of its own for what belongs to no topic, so that a full data volume cannot stop the cluster
  # from deciding who leads what.
  controlPlane:
    enabled: false
    size: 1Gi
    # As above. Empty: like the data volume.
    className: ""
    accessMode: ""
    existingClaim: ""
    mountPath: /cluster
    # Added to storage.annotations.
    annotations: {}
    # Set this together with a change of enabled on an existing cluster. It stops all brokers, and a Job
    # moves the state. Then set it to false again. docs/kubernetes/storage.md has the commands.
    move: false
  # Further volumes for topics, each with a claim of its own, which all brokers mount. A KafkaTopic names them
  # in spec.storage.volumes, or selects them by labels. docs/kubernetes/storage.md tells how to move topics.
  #   - name: bulk
  #     size: 500Gi
  #     # As above. Without them, those of the data volume. existingClaim takes a claim that is there.
  #     className: standard-files
  #     accessMode: ""
  #     existingClaim: ""
  #     # Of its claim, added to storage.annotations.
  #     annotations: {}
  #     labels: {class: standard}
  #     # false: only for topics that name or select it.
  #     defaultEligible: true
  #     # true: takes no more partitions. Those that it has are served.
  #     cordoned: false
  # The data volume is one of them, named default. An entry of that name gives it labels, defaultEligible
  # and cordoned.
  pool: []

broker:
  # More than one needs storage.className, or storage.accessMode=ReadWriteOnce for brokers on one node.
  # 0 stops the cluster, and keeps its volumes, Services and addresses.
  replicaCount: 1
  # The id that a new cluster gets. Brokers refuse a volume with another one. Empty: a random id.
  clusterID: ""

  # The port on which brokers reach each other. No listener can have it.
  peerPort: 9094
  rack:
    # The node label whose value becomes broker.rack, such as topology.kubernetes.io/zone. Brokers
    # get a ClusterRole to read nodes. Empty: no rack.
    topologyKey: ""

  # Any property of a Kafka broker, by Kafka's name. An unknown key is refused.
  #   config:
  #     log.retention.hours: 24
  #     compression.type: zstd
  config: {}
  # Properties that are often changed. What config says is stronger.
  autoCreateTopics:
    # Whether writing to a topic that does not exist makes it.
    enabled: true
    # Partitions of a topic whose maker names no number.
    numPartitions: 1
  # Largest batch of records that a producer may send, in bytes.
  maxMessageBytes: 1048588
  # Records that may wait for a sync to the volume. With more than 1, acknowledged records can be lost.
  flushIntervalMessages: 1
  # How often expired records are looked for. 0 keeps them for ever.
  retentionCheckIntervalSeconds: 300
  # A file operation that takes longer counts as failed. 0 waits for ever.
  fsyncMaxLatencyMs: 30000
  # The format level that the cluster is raised or lowered to (docs/operate/upgrade.md). 2 allows the journal,
  # 1 a rollback. With 0 a new cluster gets the highest, and an existing one keeps its own.
  formatLevel: 0

  # There is no limit on CPU, because a broker that is throttled looks dead to the others.
  resources:
    requests:
      cpu: 250m
      memory: 256Mi
    limits:
      memory: 1Gi

  # An upgrade goes on to the next broker when the last one has served for this many seconds.
  minReadySeconds: 60
  # Seconds in which a broker may hand over what it leads before it is killed. It needs up to 25.
  terminationGracePeriodSeconds: 45
  # A broker gets traffic only after it has said on its pod that it serves its partitions (condition
  # kaas.rs/PartitionsReady). false leaves that to the readiness probe alone.
  readinessGate: true

  # Where brokers run. Without topologySpreadConstraints they spread over nodes and zones where they can.
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

  # On OpenShift runAsUser, runAsGroup and fsGroup are left out, as it chooses them. Where the file server
  # does not let the node change owners, switch that off with fsGroup=null.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 0
    fsGroup: 0
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]

  podLabels: {}
  podAnnotations: {}
  # Further variables, volumes and mounts, in Kubernetes' own form.
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  # Containers that run before the broker, in Kubernetes' own form. They can mount the volume "data"
  # and extraVolumes. One without a securityContext gets containerSecurityContext.
  initContainers: []

# The operator creates the Secrets of KafkaUsers, certificates, and the Services of listeners.
# Brokers and topics work while it is away. It may read and write all Secrets of the namespace.
operator:
  enabled: true
  # One replica leads. The others wait to take over.
  replicaCount: 1
  # The Secret of a KafkaUser is named with this prefix and the user's name.
  secretPrefix: ""
  # How long the previous password of a user still works after a rotation, such as 24h, 30m or 0s.
  passwordOverlap: 1h
  # The brokers' image contains the operator. Keys set here override those of image.
  image: {}
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 512Mi
  serviceAccount:
    create: true
    # Empty: RELEASE-operator.
    name: ""
    annotations: {}
  # The user comes from the image, or from OpenShift.
  podSecurityContext:
    runAsNonRoot: true
    seccompProfile:
      type: RuntimeDefault
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  podLabels: {}
  podAnnotations: {}
  extraEnv: []

topics:
  # How long the records of a topic are kept after its KafkaTopic resource was deleted, in hours (h), minutes
  # (m) or seconds (s). 0 deletes them at once.
  keepDeleted: 24h
  # true: clients cannot alter or delete topics that a manifest declares, and get POLICY_VIOLATION.
  # false: their changes are written into the KafkaTopic, with an event.
  gitWins: false
  # A topic with the annotation kaas.rs/deletion-protection always survives `kubectl delete`. true makes the
  # command fail, too. It adds a ValidatingAdmissionPolicy, which is cluster-wide and needs Kubernetes 1.30.
  admissionPolicy: false

users:
  # false: a KafkaUser gets no ACLs that allow operations on the cluster, and cannot be a super user. It can
  # still grant access to every topic and group. See docs/kubernetes/users.md.
  allowClusterAccess: true

# Topics that clients make have resources that are not in git. With this, Argo CD shows them in the
# application, does not call them a difference, and leaves them alone when it prunes or deletes it.
admin:
  argocd:
    enabled: false
    # Empty: the release's name.
    applicationName: ""
    # Argo CD's annotations of these names. Empty leaves one out.
    compareOptions: IgnoreExtraneous
    syncOptions: Prune=false,Delete=false

# Where clients connect, in Strimzi's form. docs/kubernetes/listeners.md has all fields. Helm replaces a list as
# a whole, so copy the listeners that you want into your own values.
listeners:
  # Without authentication, whoever reaches the port is let in.
  - name: plain
    port: 9092
    # internal, cluster-ip, nodeport, loadbalancer or tlsroute
    type: internal
    # With true, the operator's CA signs the brokers' certificate, unless configuration names an
    # issuerRef of cert-manager or your own brokerCertChainAndKey.
    tls: false
  # Clients outside of Kubernetes, through a Gateway that passes TLS through.
  - name: external
    enabled: false
    port: 9093
    type: tlsroute
    tls: true
    authentication: {type: scram-sha-512}
    configuration:
      parentRefs: [{name: public, namespace: gateways}]
      bootstrap: {host: kafka.example.com}
      hostTemplate: broker-{nodeId}.kafka.example.com
  - name: authed
    enabled: false
    port: 9095
    type: internal
    tls: false
    authentication:
      # scram-sha-512, scram-sha-256 or plain: a password. oauth: a token. tls: a certificate from
      # the operator, or from the CA in clientCa: {secretName: my-ca, certificate: ca.crt}.
      type: scram-sha-512
      # Clients log in again after this time. 0: never.
      maxSecondsWithoutReauthentication: 0
  - name: oauth
    enabled: false
    port: 9096
    type: internal
    tls: true
    # docs/kubernetes/listeners.md has further fields, which are Strimzi's.
    authentication:
      type: oauth
      validIssuerUri: https://id.example.com
      jwksEndpointUri: https://id.example.com/keys
      # Only tokens whose audience is clientId. checkAudience: false accepts any audience.
      checkAudience: true
      clientId: kafka

# Settings for the logins of all listeners.
auth:
  # false ignores the authentication of every listener and lets everybody in. TLS stays on.
  enabled: true
  # true gives scram-sha-512 to every listener that has no authentication.
  requireSasl: false
  # Kafka's ssl.principal.mapping.rules, which turn a certificate's subject into a user's name.
  sslPrincipalMappingRules: ""

# What clients may do once they are in.
authorization:
  # simple: only what rules allow, as Apache Kafka does it. Empty: everything.
  type: ""
  # Who may do everything whatever the rules say, such as [User:ada].
  superUsers: []

# A listener for `kubectl port-forward`, which sends clients to localhost. Broker 0 has this port, broker 1
# the next one, and so on. Nothing but port-forward reaches it. It asks for a password (SCRAM, no TLS) if the
# first listener has any authentication.
portForward:
  enabled: true
  port: 19092

# NetworkPolicies for incoming connections. A listener admits its networkPolicyPeers, or everybody if it
# has none. Only brokers reach the brokers' own port. Policies add up: these also open what a
# default-deny policy of yours has closed.
networkPolicy:
  # networkPolicyPeers on any listener, or metricsPeers, enable them too.
  enabled: false
  # Who may reach port 8080 of brokers and operator, like `from` of a NetworkPolicy. Empty: everybody.
  metricsPeers: []

# How many brokers may be taken away at once when nodes are drained: a number or a percentage.
podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# The brokers' account. The operator has its own, operator.serviceAccount.
serviceAccount:
  create: true
  # Empty: the release's name.
  name: ""
  annotations: {}
# The Roles of brokers and operator. With false, bind equal ones to their accounts.
rbac:
  create: true
  # Adds kaas's resources to Kubernetes' roles view, edit and admin, in all namespaces. Whoever may edit a
  # namespace can then write its KafkaTopics and KafkaUsers.
  createAggregateRoles: false

observability:
  logs:
    # trace, debug, info, warn or error
    level: info
    # json or text
    format: json
  # Alert rules for the Prometheus operator. docs/runbook.md says what to do about each alert.
  alerts:
    enabled: false
    # What your Prometheus selects rules by, such as {release: kube-prometheus-stack}.
    labels: {}
    # Labels of every alert, for Alertmanager's routes, such as {team: streaming}.
    ruleLabels: {}
    # Changes to single alerts, by their names in rules/kaas.yaml. threshold replaces the number at
    # the end of the alert's expression.
    #   KaasVolumeAlmostFull: {threshold: 0.2, for: 5m, labels: {severity: critical}}
    #   KaasRecordsRewritten: {enabled: false}
    rules: {}
  # A dashboard in a ConfigMap that Grafana's sidecar finds by these labels.
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}
  # Metrics are on /metrics of port 8080, and the pods' annotations tell Prometheus. This sends them, and
  # traces, elsewhere too. docs/operate/monitoring.md has examples.
  otlp:
    metrics:
      # URL that takes them over HTTP, such as http://prometheus.monitoring:9090/api/v1/otlp/v1/metrics
      endpoint: ""
      # Time between two pushes.
      exportInterval: 30s
    traces:
      # URL that takes them over gRPC, such as http://tempo.monitoring:4317
      endpoint: ""
      # Share of requests that are traced, from 0 to 1.
      samplingRatio: 0.1
  # A PodMonitor for the Prometheus operator, which does not read annotations.
  podMonitor:
    enabled: false
    # What your Prometheus selects monitors by, such as {release: kube-prometheus-stack}.
    labels: {}

# The cluster's DNS domain.
clusterDomain: cluster.local

# Put on everything that the chart makes.
commonLabels: {}
commonAnnotations: {}

# Resources are named for the release: kaas, or RELEASE-kaas. These change "kaas" or the whole name.
nameOverride: ""
fullnameOverride: ""
