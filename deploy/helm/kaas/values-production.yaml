# Values for production, for a new install. Copy this file, and fill in the two empty values.
# docs/kubernetes/install.md has the commands, and docs/operate/production.md what values cannot do.

storage:
  # FILL IN: a StorageClass that can do ReadWriteMany, on redundant storage. Give it reclaimPolicy: Retain
  # and allowVolumeExpansion: true.
  className: ""
  # FILL IN: docs/operate/sizing.md has a formula and examples.
  size: 100Gi
  # A full data volume cannot stop the active controller.
  controlPlane:
    enabled: true
    size: 2Gi

backup:
  # FILL IN: the Secret that names your restic repository, with RESTIC_REPOSITORY, RESTIC_PASSWORD and the
  # repository's credentials. docs/operate/backup.md shows how to create both.
  existingSecret: ""
  schedule: "0 2 * * *"
  keep: {daily: 7, weekly: 4}

broker:
  replicaCount: 3
  # docs/operate/file-systems.md says which StorageClasses need the next line.
  # podSecurityContext: {fsGroup: null}
  autoCreateTopics:
    enabled: false
  config:
    # A topic that a client has deleted can be restored for this long.
    kaas.topic.soft.delete.ms: 1d
    # With remoteStorage, deleted objects must stay a week longer than the oldest backup of backup.keep.
    kaas.remote.delete.delay.ms: 37d
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}

listeners:
  - name: apps
    port: 9093
    type: internal
    tls: true
    authentication: {type: scram-sha-512}

authorization:
  type: simple

networkPolicy:
  enabled: true
  # Metrics have no authentication. Name the namespace of your Prometheus.
  metricsPeers:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

# Both need the Prometheus operator. If it selects by labels, set labels on both.
observability:
  podMonitor:
    enabled: true
  alerts:
    enabled: true

# `helm test` runs `kaas doctor`, which passes after the first backup.
test:
  doctor:
    enabled: true
    # Add cluster-volume if the StorageClass does not enforce the sizes of claims, as with one NFS export.
    accept: []
