# Every value of the chart. `helm install kaas deploy/helm/kaas` works without changing any of them.
# The comment above each value is published in docs/reference/chart.md.
#
# Most installs set only the first sections: image, storage.className and storage.size,
# broker.replicaCount, listeners, authorization and backup.schedule. The one-time switches for a
# recovery come last in storage, backup and remoteStorage.
#
# A default of null lets Helm tell a missing value from one that you have set. It refuses an upgrade
# that merely lacks a value that protects data or access: see docs/kubernetes/upgrade.md.

# The container image of the brokers and the operator.
image:
  # Registry and name of the image. In a checkout, the default is the name that `make image` gives it.
  repository: ghcr.io/kaas-rs/kaas
  # Tag of the image. Empty: the chart's appVersion.
  tag: ""
  # Digest of the image, as sha256:…, instead of the tag.
  digest: ""
  # IfNotPresent, Always or Never. Empty: IfNotPresent, but Never for a checkout's default repository,
  # whose name in the registry belongs to the Rust kaas.
  pullPolicy: ""

# Secrets for a private registry, as [{name: my-registry}].
imagePullSecrets: []

# The shared volume that holds all records. Its claim survives an uninstall, and the next install
# with the same name uses it again.
storage:
  # A StorageClass whose volumes several nodes can mount, such as one for NFS. Empty: the cluster's
  # default class, which usually gives a volume for one node, so for one broker.
  className: ""
  # ReadWriteMany or ReadWriteOnce. Empty: ReadWriteMany with a className, else ReadWriteOnce. It cannot
  # be changed later. With ReadWriteOnce, all brokers run on one node.
  accessMode: ""
  # Size of the claim. It can be raised if the class allows that. A larger claim keeps its size.
  size: 10Gi
  # Whether Helm refuses a larger size of any claim if it expects that change to fail. Set it to false for
  # --force-conflicts, or if you may not read StorageClasses.
  checkExpansion: true
  # An existing claim to use instead of creating one.
  existingClaim: ""
  # Mount path of the data volume in the brokers' pods.
  mountPath: /data
  # Annotations of every claim that the chart creates, such as those of a backup tool.
  annotations: {}
  # A separate volume for the cluster directory, so that a full data volume cannot stop the active
  # controller.
  controlPlane:
    # Whether the cluster directory has its own volume.
    enabled: false
    # Size of its claim.
    size: 1Gi
    # StorageClass of its claim. Empty: that of the data volume.
    className: ""
    # Access mode of its claim. Empty: that of the data volume.
    accessMode: ""
    # An existing claim to use instead of creating one.
    existingClaim: ""
    # Its mount path in the brokers' pods.
    mountPath: /cluster
    # Annotations of its claim, added to storage.annotations.
    annotations: {}
    # Set this together with a change of enabled on an existing cluster. It stops all brokers, and a Job
    # moves the state. Then set it to false again. docs/kubernetes/storage.md has the commands.
    move: false
  # Further volumes for topics, each with a claim of its own, which all brokers mount. A KafkaTopic names them
  # in spec.storage.volumes, or selects them by labels. docs/kubernetes/storage.md says how to move topics.
  #   - name: bulk
  #     size: 500Gi
  #     # className and accessMode default to those of the data volume.
  #     className: standard-files
  #     accessMode: ""
  #     existingClaim: ""
  #     # Annotations of its claim, added to storage.annotations.
  #     annotations: {}
  #     labels: {class: standard}
  #     # false: only for topics that name or select it.
  #     defaultEligible: true
  #     # true: takes no new partitions, but serves those that it has.
  #     cordoned: false
  # The data volume is part of the pool, named default. An entry of that name gives it labels, defaultEligible
  # and cordoned.
  pool: []

  # One-time switches for a recovery. Leave them alone in a normal install or upgrade.

  # Claims that this upgrade may replace with others, such as a copy, or remove from pool. Helm refuses
  # that for any other claim of the installed release.
  replaceClaims: []
  # A release that has found its directory in use by another one stays refused. To let it start after
  # the other one is uninstalled, set this to the NAMESPACE/NAME that the broker's log names.
  takeOverFrom: ""
  # Set this for the first install on restored volumes. No broker starts, and a Job makes the volumes agree.
  # Then set it to false again. docs/operate/restore.md has the commands.
  repair: false
  # With repair: rebuild a damaged or missing list of topics. See docs/operate/damage.md.
  rebuildAssignment: false
  # With repair: also replace other lost files of the cluster directory, without their users, ACLs and committed offsets.
  rebuildClusterDir: false
  # With repair: the names of volumes in pool that are lost, and are replaced with empty ones.
  lostVolumes: []
  # No broker starts, and a Job replaces the cluster's keys. Then set it to false again. See docs/security/authentication.md.
  rotateKeys: false

broker:
  # Number of brokers. More than one needs storage.className, or storage.accessMode=ReadWriteOnce
  # for brokers on one node. 0 stops the cluster, and keeps its volumes, Services and addresses.
  # After `kubectl scale`, upgrades keep the scaled number until this value changes.
  replicaCount: 1
  # Resources of a broker. The memory limit sets how many connections, partitions and groups it accepts.
  resources:
    requests:
      cpu: 250m
      memory: 256Mi
    limits:
      memory: 1Gi
  # Any property of a Kafka broker, by Kafka's name. An unknown key is refused. Passwords and keys go into
  # the Secret RELEASE-config. Quote numbers of 16 digits or more.
  #   config:
  #     log.retention.hours: 24
  #     compression.type: zstd
  config: {}

  # The id that a new cluster gets. Brokers refuse a volume with another one. Empty: a random id.
  clusterID: null
  # The port on which brokers reach each other. No listener can have it.
  peerPort: 9094
  rack:
    # The node label whose value becomes broker.rack, such as topology.kubernetes.io/zone. Brokers
    # get a ClusterRole to read nodes. Empty: no rack.
    topologyKey: ""

  # This and the following values are shortcuts for broker settings. broker.config overrides them.
  autoCreateTopics:
    # Whether a topic is created when a client asks for it and it does not exist.
    enabled: true
    # Default number of partitions of a new topic.
    numPartitions: 1
  # Largest record batch that a producer may send.
  maxMessageBytes: 1048588
  # Number of records that may wait for an fsync. With more than 1, acknowledged records can be
  # lost.
  flushIntervalMessages: 1
  # Interval between checks for expired segments. 0 disables retention. Not set: 300.
  retentionCheckIntervalSeconds: null
  # Timeout of a file operation. 0 disables it.
  fsyncMaxLatencyMs: 30000
  # 0 or 5, which mean the same: brokers run only at format level 5. See docs/kubernetes/upgrade.md.
  formatLevel: 0

  # How long a broker must serve before a rolling upgrade moves on to the next one. It includes the
  # 35 seconds for which a replaced broker is unready for DNS caches (kaas.address.settle.ms).
  minReadySeconds: 60
  # Time for a broker to hand over its partitions before it is killed. kaas.shutdown.timeout.ms is
  # set to 5 seconds less. A broker exits as soon as it has finished.
  terminationGracePeriodSeconds: 120
  # Whether a broker gets traffic only after it has set the pod condition kaas.rs/PartitionsReady.
  # With false, the readiness probe alone decides.
  readinessGate: true

  # Node selector of the brokers' pods.
  nodeSelector: {}
  # Tolerations of the brokers' pods.
  tolerations: []
  # Affinity of the brokers' pods. Anti-affinity without a labelSelector gets that of the brokers.
  affinity: {}
  # Topology spread of the brokers' pods. Empty: across nodes and zones where possible. A constraint
  # without a labelSelector gets that of the brokers.
  topologySpreadConstraints: []
  # PriorityClass of the brokers' pods.
  priorityClassName: ""

  # Security context of the brokers' pods, and of all others that mount their volumes. On OpenShift,
  # runAsUser, runAsGroup and fsGroup are left out. Set fsGroup=null if the StorageClass has
  # mountPermissions, or the file server squashes root. With SELinux, set seLinuxOptions.level.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 0
    fsGroup: 0
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  # Security context of the broker's container.
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]

  # Additional labels of the brokers' pods.
  podLabels: {}
  # Additional annotations of the brokers' pods.
  podAnnotations: {}
  # Additional environment variables, like a container's env.
  extraEnv: []
  # Additional sources of environment variables, like a container's envFrom.
  extraEnvFrom: []
  # Additional volumes of the brokers' pods.
  extraVolumes: []
  # Additional volume mounts of the broker's container.
  extraVolumeMounts: []
  # Containers that run before the broker, in Kubernetes' own form. They can mount the volume "data"
  # and extraVolumes. One without a securityContext gets containerSecurityContext.
  initContainers: []

# Where clients connect, in Strimzi's form. docs/kubernetes/listeners.md has all fields. Helm replaces a list as
# a whole, so copy the listeners that you want into your own values.
listeners:
  # Without authentication, every client that reaches the port is accepted. networkPolicy limits who does.
  - name: plain
    port: 9092
    # internal, cluster-ip, nodeport, loadbalancer, tlsroute or route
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
      # clientCa.trustOperatorCa: true accepts the certificates of both.
      type: scram-sha-512
      # Clients re-authenticate after this time. 0: never.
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

# Authorization with ACLs.
authorization:
  # simple enforces ACLs, as Apache Kafka does. Empty: every client may do everything.
  type: ""
  # Principals that may do everything regardless of ACLs, such as [User:ada].
  superUsers: []

# Scheduled backups with restic, on any file system. See docs/operate/backup.md.
backup:
  # When a CronJob backs up, in cron's form, such as "0 2 * * *". Empty: no backups.
  schedule: null
  # Time zone of the schedule, such as Europe/Paris. Empty: that of Kubernetes' control plane.
  timeZone: ""
  # A Secret with restic's variables: RESTIC_REPOSITORY, RESTIC_PASSWORD, and the credentials of the
  # repository. Initialize the repository yourself.
  existingSecret: ""
  # Name of this cluster's backups in the repository, which restic calls a host. Empty: RELEASE.NAMESPACE.
  host: null
  # Whether a backup has the operator's Secrets, and those that users and these values name. The CronJob
  # may then list all Secrets of the namespace. Without them, a restored cluster generates new passwords and CAs.
  # Not set: true.
  exportSecrets: null
  # Each backup first reads a part of the records, to find damage.
  scrub:
    # Percentage of the records. Successive backups read different ones. 0 checks only the files' sizes.
    percent: 10
    # Bytes a second that it may read, such as 50MB or 1GiB. Empty: no limit.
    rate: 50MB
    # Size of the random sample that restic reads from the repository, such as 1GiB or "0". Empty: 256MiB.
    readBack: ""
  # How many backups restic keeps. If all numbers are 0, it keeps every backup.
  keep:
    # Age up to which every backup stays, such as 7d or 0h. Empty: 48h.
    within: null
    # Number of the latest backups. Not set: 0.
    last: null
    # Number of hours whose last backup stays. Not set: 0.
    hourly: null
    # Number of days whose last backup stays. Not set: 7.
    daily: null
    # Number of weeks whose last backup stays. Not set: 4.
    weekly: null
    # Number of months whose last backup stays. Not set: 0.
    monthly: null
  # A backup that takes longer fails, and its snapshot expires.
  timeoutSeconds: 86400
  # The image of restic 0.17 or later. restic must be in its PATH.
  image:
    # Registry and name of the image.
    repository: docker.io/restic/restic
    # Tag of the image.
    tag: 0.19.1
    # Digest of the image, as sha256:…, instead of the tag.
    digest: ""
  # Resources of a backup, and of restic in a restore.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  serviceAccount:
    # Whether the chart creates the ServiceAccount of backups and restores.
    create: true
    # Its name. Empty: RELEASE-backup.
    name: ""
    # Its annotations, such as a cloud role for the repository.
    annotations: {}
  # Additional environment variables of restic, like a container's env.
  extraEnv: []
  # Additional volumes of the pods, such as one with a repository or a CA certificate.
  extraVolumes: []
  # Additional volume mounts of restic.
  extraVolumeMounts: []

  # One-time switches for a recovery. Leave them alone in a normal install or upgrade.

  # latest, or the ID of a restic snapshot. Set it for the first install on empty volumes: no broker
  # starts, and a Job restores that backup. Then clear it again.
  restore: ""
  # Further flags of `kaas snapshots restore`, such as [--allow-damage].
  restoreFlags: []
  # Arguments of `kaas topics restore`, such as [orders, --groups]. Set it only for `helm template
  # --show-only templates/restore-topics.yaml`, which prints a Job for `kubectl create`.
  restoreTopics: []

observability:
  logs:
    # Log level: trace, debug, info, warn or error.
    level: info
    # Log format: json or text.
    format: json
  # Alert rules for the Prometheus operator. docs/runbook.md says what to do about each alert.
  alerts:
    # Whether the chart creates a PrometheusRule.
    enabled: false
    # Labels by which your Prometheus selects rules, such as {release: kube-prometheus-stack}.
    labels: {}
    # Labels of every alert, for Alertmanager's routes, such as {team: streaming}.
    ruleLabels: {}
    # Changes to single alerts, by their names in the folder rules. threshold replaces the number at
    # the end of the alert's expression.
    #   KaasVolumeAlmostFull: {threshold: 0.2, for: 5m, labels: {severity: critical}}
    #   KaasRecordsRewritten: {enabled: false}
    rules: {}
  # PromQL matchers that limit the alerts and the dashboard to this release, such as
  # 'cluster="eu", job="orders"'. Empty: the job of the PodMonitor or of OTLP, if one of them is
  # enabled, and else the labels namespace and pod.
  selectors:
    # Matchers for the brokers' series.
    brokers: ""
    # Matchers for the operator's series.
    operator: ""
    # Matchers for the canary's series.
    canary: ""
  # A Grafana dashboard in a ConfigMap.
  dashboard:
    # Whether the chart creates the ConfigMap.
    enabled: false
    # Labels by which Grafana's sidecar finds it.
    labels: {grafana_dashboard: "1"}
  # Metrics are on /metrics of port 8080, for the peers that networkPolicy names. OTLP also
  # pushes them, and traces. docs/operate/monitoring.md has examples.
  otlp:
    metrics:
      # OTLP/HTTP URL, such as http://prometheus.monitoring:9090/api/v1/otlp/v1/metrics.
      endpoint: ""
      # Time between two pushes.
      exportInterval: 30s
    traces:
      # OTLP/gRPC URL, such as http://tempo.monitoring:4317.
      endpoint: ""
      # Share of requests that are traced, from 0 to 1.
      samplingRatio: 0.1
  # A PodMonitor for the Prometheus operator, which does not read annotations.
  podMonitor:
    # Whether the chart creates it. It needs networkPolicy.metricsPeers or trustedNamespaces.
    enabled: false
    # Labels by which your Prometheus selects monitors, such as {release: kube-prometheus-stack}.
    labels: {}

# NetworkPolicies for incoming connections. A listener admits its networkPolicyPeers. Without those, one of
# the type internal or cluster-ip that has no authentication admits only the release's namespace and
# trustedNamespaces, and any other admits all peers. Only brokers reach the brokers' own port. Policies add
# up: these also open what a default-deny policy of yours has closed.
networkPolicy:
  # Whether the chart creates them. Not set: if a listener without authentication needs them. Named peers or
  # namespaces always enable them, and so does trustedNamespaces: [] if there is such a listener.
  enabled: null
  # Namespaces that may use the listeners without authentication, and read /metrics, such as [shop, monitoring].
  # ["*"] stands for all, and needs no policies. Metrics have the names of topics and groups.
  # Argo CD and `helm template` need this value, even if it is []: see docs/kubernetes/argocd.md.
  trustedNamespaces: null
  # Who may read /metrics of brokers and operator instead of trustedNamespaces, like `from` of a NetworkPolicy.
  # If both are empty, port 8080 serves other pods only probes, whatever your network plugin enforces.
  metricsPeers: null

topics:
  # How long the records of a topic are kept after its KafkaTopic was deleted, or a client has deleted a
  # declared topic, in hours (h), minutes (m) or seconds (s). 0 deletes them at once. Not set: 24h.
  keepDeleted: null
  # true: clients cannot alter or delete topics that a manifest declares, and get POLICY_VIOLATION.
  # false or not set: their changes are written into the KafkaTopic, with an event.
  gitWins: null
  # A topic with the annotation kaas.rs/deletion-protection always survives `kubectl delete`. true makes the
  # command fail, too. It adds a ValidatingAdmissionPolicy, which is cluster-wide and needs Kubernetes 1.30.
  # Not set: false.
  admissionPolicy: null

users:
  # false: a KafkaUser gets no ACLs that allow operations on the cluster, and cannot be a super user. It can
  # still grant access to every topic and group. See docs/kubernetes/users.md. Not set: true.
  allowClusterAccess: null
  # What a KafkaUser with ACLs gets while authorization.type is empty. true: credentials that allow everything.
  # false or not set: no credentials.
  allowUnenforcedACLs: null
  # Namespaces that a KafkaUser may name in spec.secretNamespaces, to get a copy of its Secret there.
  # The operator may read and write all Secrets in them. See docs/kubernetes/users.md.
  secretNamespaces: null

# Namespaces that declare their own topics and users, each inside a prefix. An entry has a namespace, and
# optionally a prefix (the namespace and a dot), maxPartitions (1000), maxBytes (no limit; a size such as
# 100Gi) and the quotas that its users share.
# The operator may read and write all Secrets in these namespaces. Brokers restart when this becomes a list,
# also an empty one, and not when the list changes. See docs/kubernetes/teams.md.
teams: null

# Authentication settings of all listeners.
auth:
  # With false, no listener authenticates its clients. TLS stays on.
  enabled: true
  # true gives scram-sha-512 to every listener that has no authentication.
  requireSasl: false
  # Kafka's ssl.principal.mapping.rules, which turn a certificate's subject into a user's name.
  sslPrincipalMappingRules: ""

# A listener that only `kubectl port-forward` reaches, and that advertises localhost. It asks for a
# password (SCRAM, no TLS) if the first listener has any authentication.
portForward:
  # Whether brokers have this listener. Not set: true.
  enabled: null
  # Port of broker 0. Broker 1 has the next port, and so on.
  port: 19092

# Lets an autoscaler set the number of brokers. broker.replicaCount is then ignored, unless it is 0.
autoscaling:
  # Whether the chart creates a HorizontalPodAutoscaler. It needs a metrics server.
  enabled: false
  # true: your own autoscaler, such as KEDA, scales the StatefulSet, and the chart creates none.
  external: false
  # Lowest number of brokers.
  minReplicas: 2
  # Highest number of brokers. Certificates and the chart's checks cover this many.
  maxReplicas: 6
  # Average CPU use of a broker to aim for, in cores, such as 1 or 500m. It is not a percentage.
  targetCPU: 1
  # Overrides for the HorizontalPodAutoscaler's behavior. Empty: up by two brokers in 5 minutes, and
  # down by one in 10 minutes, after 30 minutes of low load.
  behavior: {}

# Tiered storage keeps old records in a bucket or on a cheaper volume. See docs/operate/tiered-storage.md.
remoteStorage:
  # s3://BUCKET/PREFIX?region=REGION, or file:///DIRECTORY. Empty: no tiered storage.
  url: ""
  # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Restart the brokers after a change.
  # Empty: the role of the brokers' ServiceAccount.
  existingSecret: ""
  # For a file:// URL, a claim that all brokers can mount. It is mounted at the URL's path.
  existingClaim: ""
  # Each broker's memory for remote reads, in Mi or Gi. A broker's caches together take at most half of
  # its memory limit.
  cacheSize: 128Mi

  # One-time switches for a recovery. Leave them alone in a normal install or upgrade.

  # Helm refuses an upgrade that removes or changes the installed store. To allow one, set this to the
  # installed URL. storage.replaceClaims allows another existingClaim.
  replaceUrl: ""
  # What storage.repair and backup.restore do with the store: release (never change it), adopt (take it
  # over from the original cluster), or recover (also rebuild partitions from it).
  onRepair: ""

# Mirrors copy topics from another cluster. See docs/operate/mirrors.md.
mirrors:
  # Secrets that a KafkaMirror may name, and that brokers may read. Empty: KafkaMirrors are ignored.
  secrets: null
  # IP addresses and networks of the sources, such as 10.20.0.0/16. Empty: none without authorization.type,
  # and with it all but loopback and link-local addresses.
  allowedNetworks: null

# The operator creates the Secrets of KafkaUsers, certificates, and the Services of listeners.
# Brokers and topics work while it is down. It may read and write all Secrets of the namespace.
operator:
  # Whether the operator is installed. Not set: true.
  enabled: null
  # Number of operator pods. One is the leader, and the others stand by.
  replicaCount: 1
  # The Secret of a KafkaUser is named with this prefix and the user's name.
  secretPrefix: null
  # How long the previous password of a user still works after a rotation, such as 24h, 30m or 0s. Not set: 1h.
  passwordOverlap: null
  # Your own CAs, which the operator signs with and never renews. Each is a Secret with ca.crt and
  # ca.key, or with tls.crt and tls.key. See docs/kubernetes/security.md.
  clusterCa:
    # The Secret of the CA for the brokers' certificates. Empty: the operator generates a CA.
    existingSecret: null
  clientsCa:
    # The Secret of the CA for the users' certificates. Empty: the operator generates a CA.
    existingSecret: null
  # The brokers' image contains the operator. Keys set here override those of image.
  image: {}
  # Resources of the operator.
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 512Mi
  serviceAccount:
    # Whether the chart creates the operator's ServiceAccount.
    create: true
    # Its name. Empty: RELEASE-operator.
    name: ""
    # Its annotations.
    annotations: {}
  # Security context of the operator's pods. The user comes from the image, or from OpenShift.
  podSecurityContext:
    runAsNonRoot: true
    seccompProfile:
      type: RuntimeDefault
  # Security context of the operator's container.
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]
  # Node selector of the operator's pods.
  nodeSelector: {}
  # Tolerations of the operator's pods.
  tolerations: []
  # Affinity of the operator's pods.
  affinity: {}
  # Topology spread of the operator's pods. A constraint without a labelSelector gets theirs.
  topologySpreadConstraints: []
  # PriorityClass of the operator's pods.
  priorityClassName: ""
  # Additional labels of the operator's pods.
  podLabels: {}
  # Additional annotations of the operator's pods.
  podAnnotations: {}
  # Additional environment variables, like a container's env.
  extraEnv: []

# Limits evictions of brokers when nodes are drained.
podDisruptionBudget:
  # Whether the chart creates a PodDisruptionBudget.
  enabled: true
  # How many brokers may be evicted at once: a number or a percentage.
  maxUnavailable: 1

# The bootstrap Service and the brokers' headless Service, which all internal listeners share.
internalServices:
  # SingleStack, PreferDualStack or RequireDualStack. Empty: Kubernetes' default.
  ipFamilyPolicy: ""
  # IP families in order, such as [IPv6, IPv4]. The first one cannot be changed later.
  ipFamilies: []

# The brokers' ServiceAccount. The operator has its own, operator.serviceAccount.
serviceAccount:
  # Whether the chart creates it.
  create: true
  # Its name. Empty: the release's name.
  name: ""
  # Its annotations.
  annotations: {}

# The Roles of the brokers and the operator.
rbac:
  # Whether the chart creates them. With false, bind equal ones to their ServiceAccounts.
  create: true
  # Adds kaas's resources to Kubernetes' roles view, edit and admin, in all namespaces. A user who may edit a
  # namespace can then write its KafkaTopics and KafkaUsers.
  createAggregateRoles: false

# Topics that clients create have KafkaTopics that are not in git. Argo CD can show them in the
# application, without reporting them as out of sync, and without pruning or deleting them.
admin:
  argocd:
    # Whether these KafkaTopics are marked for Argo CD.
    enabled: false
    # Name of the Argo CD application. Empty: the release's name.
    applicationName: ""
    # If Argo CD tracks resources by label: the key of that label, usually app.kubernetes.io/instance.
    # Empty: only the tracking annotation is set.
    trackingLabel: ""
    # The installationID in Argo CD's ConfigMap argocd-cm, if it has one.
    installationID: ""
    # Argo CD's compare-options annotation. Empty leaves it out.
    compareOptions: IgnoreExtraneous
    # Argo CD's sync-options annotation. Empty leaves it out.
    syncOptions: Prune=false,Delete=false

# The Jobs of backups, restores, storage.repair and storage.controlPlane.move.
jobs:
  # Additional labels of their pods.
  podLabels: {}
  # Additional annotations of their pods, such as one that turns off a sidecar.
  podAnnotations: {}

# A pod that runs `kaas drill --forever`, and its alerts. See docs/operate/canary.md.
canary:
  # Whether the chart runs it. Where clients authenticate, it needs the KafkaUser RELEASE-canary-login.
  enabled: false
  # Additional labels of its pod.
  podLabels: {}
  # Additional annotations of its pod.
  podAnnotations: {}
  # Its resources. Empty: those of test.resources.
  resources: {}

test:
  # `helm test` also measures the speed of each shared volume. That loads it fully for about a minute.
  speed: false
  # `helm test` prints the report of each shared volume as JSON.
  json: false
  doctor:
    # `helm test` also runs `kaas doctor`, and fails on a finding. With ACLs, the user of the Secret RELEASE-test-login
    # needs DescribeConfigs on the cluster.
    enabled: false
    # Names of the checks that may fail, such as quotas.
    accept: []
  # Additional labels of the pods of `helm test`.
  podLabels: {}
  # Additional annotations of the pods of `helm test`.
  podAnnotations: {}
  # Resources of each container of `helm test`.
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      memory: 256Mi

# The web address of the manual's folder docs, for the links in alerts, the dashboard, the status page
# and the doctor. Empty: they give paths in a checkout.
manualURL: ""

# The cluster's DNS domain.
clusterDomain: cluster.local

# Labels of every resource that the chart creates.
commonLabels: {}

# Annotations of every resource that the chart creates.
commonAnnotations: {}

# Resources are named kaas or RELEASE-kaas. This replaces "kaas" in that name.
nameOverride: ""

# Replaces the whole name of the resources.
fullnameOverride: ""

# Only for the `condition` of a parent chart's dependency. This chart ignores it.
enabled: true
