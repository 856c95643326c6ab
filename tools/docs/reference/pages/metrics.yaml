# The order of docs/reference/metrics.md, and what an instrument does not declare. Type and meaning
# come from the code. kaas-broker/tests/metrics compares the attributes with a running broker.
- title: Cluster health
  metrics:
    - name: kaas.partitions
      attributes: [state]
      advice: >-
        `recovering` for minutes, or any `failed`: `/healthz` names the partitions and the cause.
    - name: kaas.problems
      attributes: [kind, severity]
      advice: >-
        Above 0: `kaas status` describes each [problem](../runbook.md#problems).
    - name: kaas.admin.operations
      attributes: [operation, outcome]
      advice: >-
        `failed` for a change: the audit log has the client and the error.
    - name: kaas.partitions.damaged
      attributes: [state]
      advice: >-
        See [KaasPartitionDamaged](../runbook.md#kaaspartitiondamaged).
    - name: kaas.coordinator.slots
      attributes: [state]
      advice: >-
        See [KaasCoordinatorSlotsNotServed](../runbook.md#kaascoordinatorslotsnotserved).
    - name: kaas.broker.load
      advice: >-
        The active controller [balances](../operate/scaling.md#balance-by-load) by it, and an
        autoscaler can use its sum.
    - name: kaas.broker.standby
      attributes: [reason]
      advice: >-
        See [standby brokers](../operate/scaling.md#standby-brokers).
    - name: kaas.controller
      advice: >-
        The sum over all brokers must be 1.
    - name: kaas.controller.changes
      advice: >-
        Every broker reports it, so take the maximum. If it rises without restarts, heartbeats to
        the cluster directory are late.
    - name: kaas.cluster.brokers
      attributes: [state]
      advice: >-
        See [KaasBrokerGone](../runbook.md#kaasbrokergone).
    - name: kaas.snapshots
    - name: kaas.backup.last.timestamp
      advice: >-
        See [KaasBackupOld](../runbook.md#kaasbackupold).
    - name: kaas.cluster.topics
    - name: kaas.cluster.partitions
      advice: >-
        Thousands per broker make failovers longer.
    - name: kaas.cluster.partitions.leaderless
      advice: >-
        See [KaasPartitionsWithoutLeader](../runbook.md#kaaspartitionswithoutleader).
    - name: kaas.cluster.assignment.size
      advice: >-
        Each change of a topic writes that many bytes to the cluster directory.
    - name: kaas.heartbeat.round_trip
      advice: >-
        Only in a cluster. Near 3 s, the broker loses its session with the active controller.
    - name: kaas.cluster.users
    - name: kaas.cluster.acls
    - name: kaas.cluster.quotas
    - name: kaas.acls.age
      advice: >-
        About a second at most is normal. See [KaasACLsStale](../runbook.md#kaasaclsstale).
    - name: kaas.revocations.pending
      advice: >-
        See [KaasRevocationPending](../runbook.md#kaasrevocationpending).
    - name: kaas.storage.stalled
      advice: >-
        See [KaasStorageStalled](../runbook.md#kaasstoragestalled).
- title: Clients
  metrics:
    - name: kaas.connections
      attributes: [listener]
      advice: >-
        Near `max.connections`, new clients wait.
    - name: kaas.connections.accepted
      attributes: [listener]
      advice: >-
        Many per second: a client connects for each request.
    - name: kaas.connections.refused
      attributes: [listener, reason]
      advice: >-
        `address`: one IP address has too many. `quota`: it opens them too fast. Find the client, or
        raise `max.connections.per.ip` or its `connection_creation_rate`.
    - name: kaas.connections.closed
      attributes: [listener, reason]
      advice: >-
        `client`, `idle` and `shutdown` are normal. `refused`: malformed or unsupported requests.
        `files`: partitions needed the file descriptors; raise `ulimit -n`. `admin`: `kaas clients close`, or the removal of a user.
        `login`: failed authentication. `session`: late re-authentication. `slow`: the client does
        not read. `storage`: a read of records hung for 5 s. `error`, `panic`: see the log.
    - name: kaas.client.software
      attributes: [name, version]
      advice: >-
        Shows who still uses an old client. After 100 kinds, the rest is `other`.
    - name: kaas.requests
      attributes: [api, version]
    - name: kaas.request.duration
      attributes: [api]
      advice: >-
        Fetch and JoinGroup wait on purpose. If Produce is slow but `kaas.storage.commit.duration`
        is low, clients read slowly or CPU is short.
    - name: kaas.request.hold.duration
      attributes: [api, outcome]
      advice: >-
        `expired` for Produce: takeovers are too slow, and
        [clients must retry](../operate/failover.md#clients-during-a-failover).
    - name: kaas.request.errors
      attributes: [api, reason]
      advice: >-
        The reasons are those of `kaas.connections.closed`.
    - name: kaas.request.panics
      attributes: [api]
      advice: >-
        See [KaasPanic](../runbook.md#kaaspanic).
    - name: kaas.request.throttle
      attributes: [api]
    - name: kaas.request.queue
      attributes: [api]
      advice: >-
        See [KaasShortOfCPU](../runbook.md#kaasshortofcpu).
    - name: kaas.request.turns.expired
      attributes: [api]
    - name: kaas.memory.used
      attributes: [consumer]
      advice: >-
        See [KaasShortOfMemory](../runbook.md#kaasshortofmemory).
    - name: kaas.memory.limit
      attributes: [consumer]
    - name: kaas.quota.throttle
      attributes: [quota, user, client]
      advice: >-
        Always rising: the client exceeds its quota. `quota` is `produce`, `fetch`, `request` or
        `mutations`. It covers clients throttled in the last hour; after 1,000, the rest is
        `(others)`.
    - name: kaas.response.errors
      attributes: [api, error]
      advice: >-
        `UNKNOWN_SERVER_ERROR`, `KAFKA_STORAGE_ERROR`: see the log. Brief bursts of
        `NOT_LEADER_OR_FOLLOWER` and `REBALANCE_IN_PROGRESS` are normal. Routine codes, as in the
        negotiation of a version, are not counted.
    - name: kaas.network.received
      attributes: [api]
    - name: kaas.network.sent
      attributes: [api]
    - name: kaas.certificate.expiry
      attributes: [listener]
      advice: >-
        It is the earliest expiry in the chain.
    - name: kaas.client_ca.expiry
      attributes: [listener]
      advice: >-
        See [KaasCertificateExpiring](../runbook.md#kaascertificateexpiring).
- title: Topics and partitions
  metrics:
    - name: kaas.topic.records
      attributes: [topic]
      advice: >-
        Flat where records are expected: the producer is gone. After 1,000 topics, the rest is
        `(others)`.
    - name: kaas.topic.received
      attributes: [topic]
    - name: kaas.topic.sent
      attributes: [topic]
      advice: >-
        Far above `kaas.topic.received`: many consumers, or one that keeps starting over.
    - name: kaas.partition.high_watermark
      attributes: [topic, partition]
      advice: >-
        See [Consumer lag](#consumer-lag).
    - name: kaas.partition.record_end
      attributes: [topic, partition]
      advice: >-
        A group at or above it has read every record, whatever its lag.
    - name: kaas.partition.log_start
      attributes: [topic, partition]
      advice: >-
        Above a group's offset: records were deleted before the group read them.
    - name: kaas.partition.size
      attributes: [topic, partition]
      advice: >-
        One far larger than the others of its topic: keys are skewed.
- title: Groups and transactions
  metrics:
    - name: kaas.groups
      attributes: [state]
      advice: >-
        `PreparingRebalance` for minutes: members keep joining and leaving.
    - name: kaas.consumer.protocol.groups
      attributes: [state]
      advice: >-
        `Reconciling` for minutes: members keep joining and leaving, or
        [one is late](../operate/consumer-groups.md#look-at-a-group).
    - name: kaas.consumer.rack.partitions
      attributes: [local]
      advice: >-
        Many with `local="false"`: the members are not spread over the
        [zones](../operate/scaling.md#zones) as the leaders are.
    - name: kaas.streams.groups
      attributes: [state]
      advice: >-
        See [`NotReady`](../operate/consumer-groups.md#kafka-streams).
    - name: kaas.groups.reasons
      attributes: [request, reason]
      advice: >-
        `poll_timeout`: consumers take longer than `max.poll.interval.ms` for their records.
    - name: kaas.share.records
      attributes: [outcome]
      advice: >-
        `expired`: workers need longer than `share.record.lock.duration.ms`.
    - name: kaas.share.dead.letters
      attributes: [outcome]
      advice: >-
        See [KaasDeadLettersDropped](../runbook.md#kaasdeadlettersdropped).
    - name: kaas.share.sessions
    - name: kaas.group.offset
      attributes: [group, topic, partition]
      advice: >-
        See [Consumer lag](#consumer-lag).
    - name: kaas.group.uncommitted
      attributes: [group, topic, partition]
      advice: >-
        See [Consumer lag](#consumer-lag).
    - name: kaas.group.active
      attributes: [group]
      advice: >-
        See [KaasGroupMissedRecords](../runbook.md#kaasgroupmissedrecords).
    - name: kaas.group.offsets.omitted
      advice: >-
        See [KaasGroupMetricsOmitted](../runbook.md#kaasgroupmetricsomitted).
    - name: kaas.group.offsets.stored
    - name: kaas.group.members
    - name: kaas.share.partitions
    - name: kaas.transactional.ids
    - name: kaas.coordinator.memory
      advice: >-
        See [Accumulated state](../operate/sizing.md#accumulated-state).
    - name: kaas.transactions.open
      attributes: [state]
      advice: >-
        See [KaasTransactionHangs](../runbook.md#kaastransactionhangs).
    - name: kaas.transactions.oldest.age
      advice: >-
        Above the producers' `transaction.timeout.ms`: `read_committed` consumers are stuck behind
        it.
    - name: kaas.transactions.markers
      attributes: [outcome]
      advice: >-
        Many `abort`: applications are failing.
    - name: kaas.transactions.marker.failures
      attributes: [outcome]
      advice: >-
        Rising for minutes: a partition has no leader.
    - name: kaas.transactions.verifications
      attributes: [result]
      advice: >-
        `refused`: a producer writes outside of its transaction.
- title: Storage
  metrics:
    - name: kaas.log.dir.usable.bytes
      attributes: [volume]
      advice: >-
        See [KaasVolumeAlmostFull](../runbook.md#kaasvolumealmostfull).
    - name: kaas.log.dir.total.bytes
      attributes: [volume]
    - name: kaas.log.dir.full
      attributes: [volume]
      advice: >-
        See [KaasVolumeFull](../runbook.md#kaasvolumefull).
    - name: kaas.log.dir.away
      attributes: [volume]
      advice: >-
        Its size is not reported meanwhile. See [KaasVolumeAway](../runbook.md#kaasvolumeaway).
    - name: kaas.log.dir.unsafe
      attributes: [volume]
      advice: >-
        See [KaasVolumeUnsafe](../runbook.md#kaasvolumeunsafe).
    - name: kaas.log.dir.delegations
      attributes: [volume]
      advice: >-
        A failover can wait for the server's lease. [Switch them off](../operate/nfs.md#directory-delegations).
    - name: kaas.log.dir.moves
      attributes: [volume, state]
      advice: >-
        `failed` for minutes: the log says why. The partition is served from its old volume.
    - name: kaas.log.dir.moves.left
      attributes: [volume]
      advice: >-
        Not falling: the volumes are slow, or `kaas.volume.move.bytes.per.second` is low.
    - name: kaas.team.stored
      attributes: [prefix]
    - name: kaas.team.used
      attributes: [prefix]
      advice: >-
        See [KaasTeamFull](../runbook.md#kaasteamfull).
    - name: kaas.team.limit
      attributes: [prefix]
    - name: kaas.storage.commit.duration
      advice: >-
        A 99th percentile above a second: see the next two metrics.
    - name: kaas.storage.sync.duration
      advice: >-
        See [KaasCommitsSlow](../runbook.md#kaascommitsslow).
    - name: kaas.storage.claim.check.duration
      advice: >-
        High while fsyncs are fast: the file server or the network has a high latency.
    - name: kaas.storage.commit.bytes
    - name: kaas.storage.commits
      attributes: [path]
      advice: >-
        Only `direct` with small batches on many partitions: the journal is off or full.
    - name: kaas.storage.tail.cache.reads
      attributes: [result]
      advice: >-
        Misses are normal for consumers that are behind and for bulk data. If consumers at the end of
        their partitions miss too, raise `kaas.tail.cache.bytes`.
    - name: kaas.storage.tail.cache.size
      advice: >-
        Grows to `kaas.tail.cache.bytes` while consumers read at the end of their partitions, and stays there.
    - name: kaas.storage.segments
      advice: >-
        Steady growth means a long retention with a low `segment.bytes` or `segment.ms`.
    - name: kaas.storage.producer.states
      advice: >-
        Near the [limit](limits.md#topics-and-storage), look for clients that create a
        producer for each record.
    - name: kaas.storage.volume.bytes
      attributes: [volume, kind]
      advice: >-
        Compare the sum of all brokers with the [file server's bandwidth](../operate/fitness.md#a-saturated-file-server).
    - name: kaas.storage.volume.wait
      attributes: [volume, kind]
      advice: >-
        Steady growth for `produce` means that the volume is saturated.
    - name: kaas.storage.tails.size
    - name: kaas.storage.journal.size
      attributes: [volume]
      advice: >-
        Stuck at 128 MiB: segments are synced too slowly, and commits take the direct path.
    - name: kaas.storage.journal.closed
      attributes: [volume]
      advice: >-
        Rising: the file system is failing, or brokers take partitions without a handover. The log
        says which.
    - name: kaas.storage.journal.replayed.records
      advice: >-
        Normal after a broker was killed, or its machine has failed.
    - name: kaas.storage.takeover.dropped.bytes
      advice: >-
        A few after a crash. Many: records may be lost, and the log names the saved file.
    - name: kaas.storage.calls
      attributes: [volume, kind]
      advice: >-
        `kind` is `open`, `create`, `close`, `read`, `write`, `sync`, `stat`, `list`, `check` (of a
        claim), `mkdir`, `rename` or `remove`. Compare `sync` plus `check` with the file server's
        IOPS limit. The page cache absorbs most reads and writes, and `sendfile` is not counted.
        `cluster` is the cluster directory.
    - name: kaas.storage.takeover.duration
      advice: >-
        Seconds: long recovery after crashes, or a slow file server.
    - name: kaas.storage.leadership.ended
      advice: >-
        Rising: brokers freeze, or the file system is failing. The log says which.
    - name: kaas.storage.retention.freed.bytes
      attributes: [volume]
      advice: >-
        Slower than `kaas.storage.commit.bytes` for longer than the retention time: the volume is
        filling up.
    - name: kaas.storage.compaction.duration
      attributes: [outcome]
      advice: >-
        `failed`: see the log.
    - name: kaas.storage.compaction.read.bytes
    - name: kaas.storage.compaction.kept.bytes
      advice: >-
        Nearly as much as was read: raise `min.cleanable.dirty.ratio`.
    - name: kaas.codec.batches.decoded
      attributes: [site]
    - name: kaas.codec.batches.reencoded
      attributes: [site]
- title: Kubernetes and OTLP
  introduction: >-
    Brokers in pods report their calls to the API server. Every broker, and the operator, reports
    failed exports. The operator also has controller-runtime's metrics, such as
    `controller_runtime_reconcile_errors_total` and `rest_client_requests_total`.
  metrics:
    - name: kaas.kubernetes.requests
      attributes: [verb, resource, code]
      advice: >-
        `403`: the Role lacks a rule. `429`, `5xx`, `error` (no response): changes of resources are
        delayed, but clients are served.
    - name: kaas.kubernetes.request.duration
      attributes: [verb, resource]
      advice: >-
        Seconds: the API server is overloaded.
    - name: kaas.otlp.export.failures
      attributes: [signal]
      advice: >-
        Rising: see [OpenTelemetry](../operate/monitoring.md#opentelemetry).
- title: Tiered storage
  metrics:
    - name: kaas.storage.remote.owner
      advice: >-
        See [KaasTieringStopped](../runbook.md#kaastieringstopped).
    - name: kaas.storage.remote.copy.lag
      attributes: [topic]
      advice: >-
        Up to 128 MiB for each partition is normal.
    - name: kaas.storage.remote.copy.age
      attributes: [topic]
      advice: >-
        Above `kaas.remote.copy.max.age.ms`: uploads fail or are too slow, or a transaction is open.
    - name: kaas.storage.remote.size
      attributes: [topic]
    - name: kaas.storage.remote.requests
      attributes: [operation, outcome]
    - name: kaas.storage.remote.request.duration
      attributes: [operation]
      advice: >-
        Slow `get` and `list` requests delay consumers of old records.
    - name: kaas.storage.remote.bytes
      attributes: [operation]
      advice: >-
        Downloads far above what consumers read: raise `kaas.remote.cache.bytes`.
    - name: kaas.storage.remote.cache.size
      advice: >-
        At most `kaas.remote.cache.bytes`, or one larger batch.
- title: Mirrors
  metrics:
    - name: kaas.mirror.topics
      attributes: [mirror, state]
      advice: >-
        See [KaasMirrorTopicsStopped](../runbook.md#kaasmirrortopicsstopped).
    - name: kaas.mirror.lag
      attributes: [mirror, topic]
      advice: >-
        After the first copy, the span of writes that a forced promotion would lose. For a topic of
        which nothing could be copied, the time since the mirror began to try.
    - name: kaas.mirror.lag.records
      attributes: [mirror, topic]
      advice: >-
        It is absent while the lag is unknown, as with an unreachable source, so alert on the lag in seconds.
    - name: kaas.mirror.offsets.age
      attributes: [mirror]
    - name: kaas.mirror.records.left_behind
      attributes: [mirror, topic]
      advice: >-
        See [KaasMirrorRecordsLeftBehind](../runbook.md#kaasmirrorrecordsleftbehind).
    - name: kaas.mirror.records.missed
      attributes: [mirror, topic]
      advice: >-
        See [KaasMirrorRecordsMissed](../runbook.md#kaasmirrorrecordsmissed).
    - name: kaas.mirror.source.up
      attributes: [mirror]
      advice: >-
        0: `kaas mirror describe` shows the error. It is absent while the mirror is paused.
    - name: kaas.mirror.groups
      attributes: [mirror, state]
      advice: >-
        On a standby, a `local` group has committed there, and no longer follows the source.
    - name: kaas.mirror.groups.blocked
      attributes: [mirror]
      advice: >-
        See [KaasMirrorOffsetsStale](../runbook.md#kaasmirroroffsetsstale).
    - name: kaas.mirror.bytes
      attributes: [mirror]
      advice: >-
        If the lag grows, compare its rate with the mirror's `--max-bytes-per-second`.
