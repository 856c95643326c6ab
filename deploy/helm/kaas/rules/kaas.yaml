# Rules for Prometheus. The chart makes a PrometheusRule of them with
# observability.alerts.enabled=true, and limits each query to its release. Without the Prometheus
# operator, name this file under rule_files once for all clusters.
# docs/runbook.md says what to do about each alert. An alert's threshold stands at the
# end of its expression, where observability.alerts.rules replaces it. kaas_problems counts what
# `kaas status` lists; the other metrics give a threshold or a label, and cover older brokers.
groups:
  - name: kaas.recordings
    rules:
      - record: kaas:group_offset:max
        expr: max by (job, namespace, group, topic, partition) (kaas_group_offset)
      - record: kaas:group_uncommitted:max
        expr: max by (job, namespace, group, topic, partition) (kaas_group_uncommitted)
      - record: kaas:group_lag:records
        expr: |-
          clamp_min(
            max by (job, namespace, topic, partition) (kaas_partition_high_watermark)
            - on (job, namespace, topic, partition) group_right ()
            (kaas:group_offset:max >= 0),
          0)
          or
          max by (job, namespace, topic, partition) (kaas_partition_high_watermark - kaas_partition_log_start)
            * on (job, namespace, topic, partition) group_right ()
            kaas:group_uncommitted:max
  - name: kaas.alerts
    rules:
      - alert: KaasNotMeasured
        # Where the rules cover several clusters, one that was seen within a day is missed.
        expr: |-
          max by (job, namespace) (max_over_time(kaas_controller[1d])) unless max by (job, namespace) (kaas_controller)
            or on () absent(kaas_controller)
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'No kaas broker is measured'
          runbook_url: docs/runbook.md#kaasnotmeasured
      - alert: KaasNoController
        expr: |-
          max by (job, namespace) (kaas_problems{kind="NoController"}) > 0
            or max by (job, namespace) (kaas_controller) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster has no controller, or a broker cannot reach it'
          runbook_url: docs/runbook.md#kaasnocontroller
      - alert: KaasPartitionsWithoutLeader
        expr: max by (job, namespace) (kaas_cluster_partitions_leaderless or kaas_problems{kind=~"PartitionsOffline|PartitionFailed"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions without a leader: {{ $value }}'
          runbook_url: docs/runbook.md#kaaspartitionswithoutleader
      - alert: KaasCoordinatorSlotsNotServed
        expr: |-
          max by (job, namespace) (
            sum by (job, namespace) (kaas_coordinator_slots{state!="led"}) or kaas_problems{kind="CoordinatorOffline"}
          ) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Coordinator partitions that are not served: {{ $value }}'
          runbook_url: docs/runbook.md#kaascoordinatorslotsnotserved
      - alert: KaasBrokerGone
        expr: max by (job, namespace) (kaas_cluster_brokers{state="fenced"} or kaas_problems{kind="BrokerFenced"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Brokers that are gone: {{ $value }}'
          runbook_url: docs/runbook.md#kaasbrokergone
      - alert: KaasACLsStale
        expr: kaas_acls_age_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: 'A broker has not refreshed its ACLs and users for {{ $value | humanizeDuration }}'
          runbook_url: docs/runbook.md#kaasaclsstale
      - alert: KaasRevocationPending
        expr: max by (job, namespace) (kaas_revocations_pending) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Revoked access may still be in force. kaas status says why'
          runbook_url: docs/runbook.md#kaasrevocationpending
      - alert: KaasStorageStalled
        expr: kaas_storage_stalled > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The file system of a broker does not answer'
          runbook_url: docs/runbook.md#kaasstoragestalled
      - alert: KaasPartitionDamaged
        expr: sum by (job, namespace) (kaas_partitions_damaged) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Partitions with damaged data: {{ $value }}. kaas status names them'
          runbook_url: docs/runbook.md#kaaspartitiondamaged
      - alert: KaasVolumeFull
        expr: max by (job, namespace, volume) (kaas_log_dir_full) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Volume {{ $labels.volume }} is full: nothing can be written'
          runbook_url: docs/runbook.md#kaasvolumefull
      - alert: KaasVolumeAway
        expr: max by (job, namespace, volume) (kaas_log_dir_away) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Volume {{ $labels.volume }} cannot be used by a broker: its partitions are not served there'
          runbook_url: docs/runbook.md#kaasvolumeaway
      - alert: KaasVolumeUnsafe
        expr: max by (job, namespace, volume) (kaas_log_dir_unsafe) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Volume {{ $labels.volume }} failed a storage trial: it could lose acknowledged records'
          runbook_url: docs/runbook.md#kaasvolumeunsafe
      - alert: KaasVolumeAlmostFull
        expr: min by (job, namespace, volume) (kaas_log_dir_usable_bytes / kaas_log_dir_total_bytes) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Volume {{ $labels.volume }} has {{ $value | humanizePercentage }} left'
          runbook_url: docs/runbook.md#kaasvolumealmostfull
      - alert: KaasTeamFull
        # Retention frees a team that writes steadily for a moment, again and again.
        expr: max by (job, namespace, prefix) (max_over_time(kaas_team_used_bytes[5m]) / kaas_team_limit_bytes) >= 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The team with the prefix {{ $labels.prefix }} has reached its limit, and cannot write'
          runbook_url: docs/runbook.md#kaasteamfull
      - alert: KaasTeamAlmostFull
        expr: |-
          max by (job, namespace, prefix) (kaas_team_used_bytes / kaas_team_limit_bytes) >= 0.8
            unless max by (job, namespace, prefix) (max_over_time(kaas_team_used_bytes[5m]) / kaas_team_limit_bytes) >= 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The team with the prefix {{ $labels.prefix }} uses {{ $value | humanizePercentage }} of its limit'
          runbook_url: docs/runbook.md#kaasteamalmostfull
      - alert: KaasWritesFailing
        expr: max by (job, namespace) (kaas_problems{kind="WritesFailing"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'A broker cannot write to a volume'
          runbook_url: docs/runbook.md#kaaswritesfailing
      - alert: KaasBrokerSlow
        expr: max by (job, namespace) (kaas_problems{kind="BrokerSlow"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'A broker writes much more slowly than the others'
          runbook_url: docs/runbook.md#kaasbrokerslow
      - alert: KaasCommitsSlow
        expr: histogram_quantile(0.99, sum by (job, namespace, le) (rate(kaas_storage_commit_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One of a hundred commits takes {{ $value | humanizeDuration }} or longer'
          runbook_url: docs/runbook.md#kaascommitsslow
      - alert: KaasCertificateExpiring
        expr: >-
          (min by (job, namespace, listener) (kaas_certificate_expiry_seconds) - time()) / 86400 < 7
          or (min by (job, namespace, listener) (kaas_client_ca_expiry_seconds) - time()) / 86400 < 7
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate or the client CA of listener {{ $labels.listener }} expires soon, or has expired'
          runbook_url: docs/runbook.md#kaascertificateexpiring
      - alert: KaasConnectionsWaiting
        expr: max by (job, namespace) (kaas_problems{kind="ConnectionsWaiting"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'A broker does not accept new connections'
          runbook_url: docs/runbook.md#kaasconnectionswaiting
      - alert: KaasShortOfMemory
        expr: max by (job, namespace) (max_over_time(kaas_problems{kind="ShortOfMemory"}[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A broker is short of memory, and delays clients or refuses new groups. "kaas status" names the largest consumer'
          runbook_url: docs/runbook.md#kaasshortofmemory
      - alert: KaasShortOfCPU
        expr: max by (job, namespace) (max_over_time(kaas_problems{kind="ShortOfCPU"}[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A broker is short of CPU, and requests wait for over a second. "kaas status" names the busiest API'
          runbook_url: docs/runbook.md#kaasshortofcpu
      - alert: KaasProblem
        expr: max by (job, namespace, kind) (kaas_problems{kind=~"Other|APIServerUnavailable|BrokerUnreachable|RequestsSlow|StreamsGroupNotReady|CompactionFailing|ProducersRefused|FutureTimestamp|MoveFailing|CleanupPaused|RecordsExpiring|RecordsMissing|RetentionKept|ACLsNotEnforced|FileRemoved|ConnectionsRefused|ListenerPending|FieldsLost|MirrorEpochsLow|DeadLettersWaiting|OffsetsTopicBehind|SettingsDiffer|TeamsOvercommitted"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'kaas status lists a problem of the kind {{ $labels.kind }}'
          runbook_url: docs/runbook.md#kaasproblem
      - alert: KaasDeadLettersDropped
        expr: max by (job, namespace) (kaas_problems{kind="DeadLettersDropped"}) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A share group drops records that its dead-letter topic cannot take. kaas status says why'
          runbook_url: docs/runbook.md#kaasdeadlettersdropped
      - alert: KaasServerErrors
        # A team at its limit gets the same error as a faulty volume causes, and has its own alert.
        expr: |-
          sum by (job, namespace, api, error) (
            rate(kaas_response_errors_total{error=~"UNKNOWN_SERVER_ERROR|KAFKA_STORAGE_ERROR"}[5m])
              unless (
                rate(kaas_response_errors_total{api="Produce", error="KAFKA_STORAGE_ERROR"}[5m])
                  and on (job, namespace) max_over_time(kaas_problems{kind="TeamFull"}[10m]) > 0
              )
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Clients get {{ $labels.error }} for {{ $labels.api }}'
          runbook_url: docs/runbook.md#kaasservererrors
      - alert: KaasPanic
        # The series begins with the first one, which increase does not see.
        expr: |-
          sum by (job, namespace, api) (
            increase(kaas_request_panics_total[10m]) > 0
            or (kaas_request_panics_total unless kaas_request_panics_total offset 10m)
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A request for {{ $labels.api }} made kaas fail'
          runbook_url: docs/runbook.md#kaaspanic
      - alert: KaasGroupStuck
        # The lag must be half an hour old: records may just have arrived in a quiet topic. Many clients
        # do not commit past the transaction markers and aborted records at the end of a partition.
        # The second part is for partitions without an offset, whose series come and go with consumers that
        # crash. A healthy group that began at the end commits nothing in a quiet partition, so there
        # records must have arrived since, unless the group has no offset at all.
        expr: |-
          (
            kaas:group_lag:records offset 30m
            and kaas:group_offset:max == kaas:group_offset:max offset 30m
            and kaas:group_offset:max != kaas:group_offset:max offset 6h
            unless kaas:group_offset:max >= on (job, namespace, topic, partition) group_left ()
              min by (job, namespace, topic, partition) (min_over_time(kaas_partition_record_end[30m]))
            or (
              (
                max_over_time(kaas:group_lag:records[10m] offset 30m) > min_over_time(kaas:group_lag:records[6h] offset 30m)
                or max_over_time(kaas:group_lag:records[10m] offset 30m) unless on (job, namespace, group) (kaas:group_offset:max >= 0)
              )
              and max_over_time(kaas:group_uncommitted:max[10m] offset 30m)
              and max_over_time(kaas:group_uncommitted:max[10m])
              and max_over_time(kaas:group_lag:records[10m]) > 0
              and on (job, namespace, group) max_over_time(kaas_group_active[6h])
              unless kaas:group_offset:max >= 0
              unless on (job, namespace, topic, partition) min_over_time(kaas_partition_record_end[30m]) <= kaas_partition_log_start
            )
          ) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has not read from {{ $labels.topic }}, partition {{ $labels.partition }}, for half an hour'
          runbook_url: docs/runbook.md#kaasgroupstuck
      - alert: KaasGroupMissedRecords
        # An older log start is compared, because Kafka Streams purges right after a commit, which
        # another broker may report later. A single offset may be a transaction marker.
        expr: |-
          max by (job, namespace, group, topic) (
            min by (job, namespace, topic, partition) (min_over_time(kaas_partition_log_start[3m]))
            - on (job, namespace, topic, partition) group_right () (kaas:group_offset:max >= 0)
            and on (job, namespace, group) (kaas_group_active or kaas:group_offset:max != kaas:group_offset:max offset 6h)
            unless kaas:group_offset:max >= on (job, namespace, topic, partition) group_left ()
              max by (job, namespace, topic, partition) (kaas_partition_record_end)
          ) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Records of {{ $labels.topic }} were deleted before group {{ $labels.group }} read them'
          runbook_url: docs/runbook.md#kaasgroupmissedrecords
      - alert: KaasGroupMetricsOmitted
        expr: max by (job, namespace) (kaas_problems{kind="GroupMetricsOmitted"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Active groups have no lag metric, so their lag alerts cannot fire'
          runbook_url: docs/runbook.md#kaasgroupmetricsomitted
      - alert: KaasCoordinatorMemoryLow
        # The heap varies, so near the threshold the problem comes and goes.
        expr: max by (job, namespace) (max_over_time(kaas_problems{kind="CoordinatorMemoryLow"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Brokers may lack the memory for the groups and transactional ids of a failed one'
          runbook_url: docs/runbook.md#kaascoordinatormemorylow
      - alert: KaasTransactionHangs
        expr: kaas_transactions_oldest_age_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A transaction is open for {{ $value | humanizeDuration }}'
          runbook_url: docs/runbook.md#kaastransactionhangs
      - alert: KaasRecordsRewritten
        expr: sum by (job, namespace, site) (rate(kaas_codec_batches_reencoded_total{site=~"up-convert|down-convert|recompress"}[10m])) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: 'Brokers re-encode records: {{ $labels.site }}'
          runbook_url: docs/runbook.md#kaasrecordsrewritten
      - alert: KaasMirrorTopicsStopped
        expr: max by (job, namespace, mirror, state) (kaas_mirror_topics{state=~"failed|blocked"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Mirror {{ $labels.mirror }} has {{ $labels.state }} topics: {{ $value }}'
          runbook_url: docs/runbook.md#kaasmirrortopicsstopped
      - alert: KaasMirrorStalled
        expr: max by (job, namespace) (kaas_problems{kind="MirrorStalled"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A mirror cannot read its source or store its records. kaas status names it'
          runbook_url: docs/runbook.md#kaasmirrorstalled
      - alert: KaasMirrorRecordsMissed
        expr: max by (job, namespace) (kaas_problems{kind="MirrorRecordsMissed"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A source has deleted records before its mirror copied them'
          runbook_url: docs/runbook.md#kaasmirrorrecordsmissed
      - alert: KaasMirrorBehind
        # A paused mirror counts too: deleting a KafkaMirror by mistake pauses it.
        expr: max by (job, namespace, mirror) (kaas_mirror_lag_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind its source'
          runbook_url: docs/runbook.md#kaasmirrorbehind
      - alert: KaasMirrorOffsetsStale
        expr: |-
          max by (job, namespace, mirror) (
            kaas_mirror_offsets_age_seconds
            unless on (job, namespace, mirror) kaas_mirror_topics{state="paused"} != 0
          ) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The group offsets of mirror {{ $labels.mirror }} are {{ $value | humanizeDuration }} old'
          runbook_url: docs/runbook.md#kaasmirroroffsetsstale
      - alert: KaasMirrorRecordsLeftBehind
        expr: max by (job, namespace, mirror, topic) (kaas_mirror_records_left_behind) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The source has records that the promoted topic {{ $labels.topic }} lacks: {{ $value }}'
          runbook_url: docs/runbook.md#kaasmirrorrecordsleftbehind
      - alert: KaasTieringStopped
        # A broker that has just started waits up to two minutes.
        expr: |-
          max without (kind, severity) (kaas_problems{kind="TieringStopped"}) > 0
            or kaas_storage_remote_owner == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} neither uploads to the remote store nor applies local retention'
          runbook_url: docs/runbook.md#kaastieringstopped
      - alert: KaasTieringBehind
        # Up to 128 MiB of each partition waits for the next upload.
        expr: |-
          sum by (job, namespace, topic) (kaas_storage_remote_copy_lag_bytes)
            / count by (job, namespace, topic) (kaas_partition_size_bytes) > 268435456
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The partitions of {{ $labels.topic }} have {{ $value | humanize1024 }}B to upload on average'
          runbook_url: docs/runbook.md#kaastieringbehind
      - alert: KaasRemoteRequestsFailing
        # Object stores fail a few requests in normal operation. A damaged object is never normal.
        expr: |-
          max by (job, namespace) (kaas_problems{kind="RemoteRequestsFailing"}) > 0
          or sum by (job, namespace, operation) (rate(kaas_storage_remote_requests_total{outcome="failed"}[5m]))
            / sum by (job, namespace, operation) (rate(kaas_storage_remote_requests_total[5m])) > 0.05
          or sum by (job, namespace, operation) (rate(kaas_storage_remote_requests_total{outcome="damaged"}[5m]))
            / sum by (job, namespace, operation) (rate(kaas_storage_remote_requests_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ if $labels.operation }}{{ $value | humanizePercentage }} of the {{ $labels.operation }}{{ else }}Some{{ end }} requests to the remote store fail'
          runbook_url: docs/runbook.md#kaasremoterequestsfailing
      - alert: KaasBackupFailed
        expr: max by (job, namespace) (kaas_problems{kind="BackupFailed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The last backup has failed, or was refused. kaas status says why'
          runbook_url: docs/runbook.md#kaasbackupfailed
      - alert: KaasBackupOld
        # 26 hours allow for a daily backup. The metric is absent before the first backup.
        expr: time() - max by (job, namespace) (kaas_backup_last_timestamp_seconds) > 93600
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: 'The cluster has no recent backup'
          runbook_url: docs/runbook.md#kaasbackupold
      # Every operator built on controller-runtime has these metrics. The Lease's name tells ours.
      - alert: KaasOperatorDown
        # The operator is optional, so only one that was seen within a day is missed.
        expr: |-
          max by (namespace) (max_over_time(leader_election_master_status{name="kaas-operator"}[1d]))
            unless max by (namespace) (leader_election_master_status{name="kaas-operator"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'No replica of the kaas operator leads'
          runbook_url: docs/runbook.md#kaasoperatordown
      - alert: KaasOperatorFailing
        # Retries back off to 17 minutes apart. One error leaves the window before the alert fires.
        expr: |-
          sum by (namespace, controller) (
            increase(controller_runtime_reconcile_errors_total[20m])
            and on (job, namespace, instance) leader_election_master_status{name="kaas-operator"}
          ) > 0
        for: 45m
        labels: {severity: warning}
        annotations:
          summary: 'The kaas operator keeps failing to reconcile: {{ $labels.controller }}'
          runbook_url: docs/runbook.md#kaasoperatorfailing
