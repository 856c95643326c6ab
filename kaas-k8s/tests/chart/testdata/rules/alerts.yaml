# What `promtool test rules` checks: each alert fires when it should, and not in a healthy cluster.
rule_files: [../../../../../deploy/helm/kaas/rules/kaas.yaml]
evaluation_interval: 1m

tests:
  # Two brokers that are well, with a group that reads all.
  - interval: 1m
    input_series:
      - {series: 'kaas_controller{job="kaas", namespace="kafka", pod="kaas-0"}', values: '1x600'}
      - {series: 'kaas_controller{job="kaas", namespace="kafka", pod="kaas-1"}', values: '0x600'}
      - {series: 'kaas_cluster_partitions_leaderless{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x600'}
      - {series: 'kaas_coordinator_slots{job="kaas", namespace="kafka", pod="kaas-0", state="led"}', values: '16x600'}
      - {series: 'kaas_coordinator_slots{job="kaas", namespace="kafka", pod="kaas-0", state="failed"}', values: '0x600'}
      - {series: 'kaas_cluster_brokers{job="kaas", namespace="kafka", pod="kaas-0", state="fenced"}', values: '0x600'}
      - {series: 'kaas_acls_age_seconds{job="kaas", namespace="kafka", pod="kaas-0"}', values: '1x600'}
      - {series: 'kaas_revocations_pending{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x600'}
      - {series: 'kaas_storage_stalled{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x600'}
      - {series: 'kaas_partitions_damaged{job="kaas", namespace="kafka", pod="kaas-0", state="offline"}', values: '0x600'}
      - {series: 'kaas_log_dir_full{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '0x600'}
      - {series: 'kaas_log_dir_unsafe{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '0x600'}
      - {series: 'kaas_log_dir_away{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '0x600'}
      - {series: 'kaas_log_dir_usable_bytes{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '500x600'}
      - {series: 'kaas_log_dir_total_bytes{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '1000x600'}
      - {series: 'kaas_certificate_expiry_seconds{job="kaas", namespace="kafka", pod="kaas-0", listener="TLS"}', values: '691200x600'}
      - {series: 'kaas_client_ca_expiry_seconds{job="kaas", namespace="kafka", pod="kaas-0", listener="TLS"}', values: '691200x600'}
      - {series: 'kaas_response_errors_total{job="kaas", namespace="kafka", api="Heartbeat", error="REBALANCE_IN_PROGRESS"}', values: '0+1x600'}
      - {series: 'kaas_transactions_oldest_age_seconds{job="kaas", namespace="kafka", pod="kaas-0"}', values: '5x600'}
      # One replica of the operator leads, and has failed once. Another operator fails all the time.
      - {series: 'leader_election_master_status{namespace="kafka", instance="a", name="kaas-operator"}', values: '1x600'}
      - {series: 'leader_election_master_status{namespace="kafka", instance="b", name="kaas-operator"}', values: '0x600'}
      - {series: 'controller_runtime_reconcile_errors_total{namespace="kafka", instance="a"}', values: '0x470 1x130'}
      - {series: 'controller_runtime_reconcile_errors_total{namespace="kafka", instance="other"}', values: '0+1x600'}
      # The group's coordinator is not the partition's leader.
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", pod="kaas-0", topic="orders", partition="0"}', values: '10+10x600'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", pod="kaas-1", group="billing", topic="orders", partition="0"}', values: '3+10x600'}
    promql_expr_test:
      - expr: kaas:group_lag:records
        eval_time: 500m
        exp_samples:
          - {labels: 'kaas:group_lag:records{job="kaas", namespace="kafka", group="billing", topic="orders", partition="0"}', value: 7}
      - expr: ALERTS
        eval_time: 500m
        exp_samples: []

  # Everything goes wrong after seven hours.
  - interval: 1m
    input_series:
      - {series: 'kaas_controller{job="kaas", namespace="kafka", pod="kaas-0"}', values: '1x420 0x100'}
      - {series: 'kaas_cluster_partitions_leaderless{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x420 3x100'}
      - {series: 'kaas_coordinator_slots{job="kaas", namespace="kafka", pod="kaas-0", state="failed"}', values: '0x420 1x100'}
      - {series: 'kaas_cluster_brokers{job="kaas", namespace="kafka", pod="kaas-0", state="fenced"}', values: '0x420 1x100'}
      - {series: 'kaas_acls_age_seconds{job="kaas", namespace="kafka", pod="kaas-0"}', values: '1x420 60+60x100'}
      - {series: 'kaas_revocations_pending{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x420 1x100'}
      - {series: 'kaas_storage_stalled{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x420 1x100'}
      - {series: 'kaas_partitions_damaged{job="kaas", namespace="kafka", pod="kaas-0", state="offline"}', values: '0x420 2x100'}
      - {series: 'kaas_partitions_damaged{job="kaas", namespace="kafka", pod="kaas-1", state="serving"}', values: '0x420 1x100'}
      - {series: 'kaas_log_dir_full{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '0x420 1x100'}
      - {series: 'kaas_log_dir_unsafe{job="kaas", namespace="kafka", pod="kaas-0", volume="bulk"}', values: '0x420 1x100'}
      - {series: 'kaas_log_dir_away{job="kaas", namespace="kafka", pod="kaas-0", volume="bulk"}', values: '0x420 1x100'}
      - {series: 'kaas_log_dir_usable_bytes{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '500x420 50x100'}
      - {series: 'kaas_log_dir_total_bytes{job="kaas", namespace="kafka", pod="kaas-0", volume="default"}', values: '1000x600'}
      - {series: 'kaas_storage_commit_duration_seconds_bucket{job="kaas", namespace="kafka", pod="kaas-0", le="1"}', values: '0+9x600'}
      - {series: 'kaas_storage_commit_duration_seconds_bucket{job="kaas", namespace="kafka", pod="kaas-0", le="5"}', values: '0+10x600'}
      - {series: 'kaas_storage_commit_duration_seconds_bucket{job="kaas", namespace="kafka", pod="kaas-0", le="+Inf"}', values: '0+10x600'}
      - {series: 'kaas_certificate_expiry_seconds{job="kaas", namespace="kafka", pod="kaas-0", listener="TLS"}', values: '604800x600'}
      - {series: 'kaas_certificate_expiry_seconds{job="kaas", namespace="kafka", pod="kaas-0", listener="MTLS"}', values: '691200x600'}
      - {series: 'kaas_client_ca_expiry_seconds{job="kaas", namespace="kafka", pod="kaas-0", listener="MTLS"}', values: '604800x600'}
      - {series: 'kaas_response_errors_total{job="kaas", namespace="kafka", pod="kaas-0", api="Produce", error="KAFKA_STORAGE_ERROR"}', values: '0x420 0+5x100'}
      - {series: 'kaas_request_panics_total{job="kaas", namespace="kafka", pod="kaas-0", api="Fetch"}', values: '_x475 1x100'}
      - {series: 'kaas_codec_batches_reencoded_total{job="kaas", namespace="kafka", pod="kaas-0", site="recompress"}', values: '0+10x600'}
      - {series: 'kaas_transactions_oldest_age_seconds{job="kaas", namespace="kafka", pod="kaas-0"}', values: '0x420 7200x100'}
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", pod="kaas-0", topic="orders", partition="0"}', values: '10+10x600'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", pod="kaas-0", group="billing", topic="orders", partition="0"}', values: '3+10x420 4203x100'}
      - {series: 'leader_election_master_status{namespace="gone", instance="a", name="kaas-operator"}', values: '1x420'}
      - {series: 'leader_election_master_status{namespace="kafka", instance="a", name="kaas-operator"}', values: '1x600'}
      - {series: 'controller_runtime_reconcile_errors_total{namespace="kafka", instance="a"}', values: '0x420 1+1x100'}
      - {series: 'kaas_partition_log_start{job="kaas", namespace="kafka", pod="kaas-0", topic="orders", partition="0"}', values: '0x460 4400x60'}
      # Nobody has used this group for days.
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", pod="kaas-0", group="forgotten", topic="orders", partition="0"}', values: '1x600'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 480m
        exp_samples:
          - {labels: '{alertname="KaasNoController"}', value: 1}
          - {labels: '{alertname="KaasPartitionsWithoutLeader"}', value: 1}
          - {labels: '{alertname="KaasCoordinatorSlotsNotServed"}', value: 1}
          - {labels: '{alertname="KaasBrokerGone"}', value: 1}
          - {labels: '{alertname="KaasACLsStale"}', value: 1}
          - {labels: '{alertname="KaasRevocationPending"}', value: 1}
          - {labels: '{alertname="KaasStorageStalled"}', value: 1}
          - {labels: '{alertname="KaasPartitionDamaged"}', value: 1}
          - {labels: '{alertname="KaasVolumeFull"}', value: 1}
          - {labels: '{alertname="KaasVolumeAway"}', value: 1}
          - {labels: '{alertname="KaasVolumeUnsafe"}', value: 1}
          - {labels: '{alertname="KaasVolumeAlmostFull"}', value: 1}
          - {labels: '{alertname="KaasCommitsSlow"}', value: 1}
          - {labels: '{alertname="KaasCertificateExpiring"}', value: 2}
          - {labels: '{alertname="KaasServerErrors"}', value: 1}
          - {labels: '{alertname="KaasPanic"}', value: 1}
          - {labels: '{alertname="KaasGroupStuck"}', value: 1}
          - {labels: '{alertname="KaasGroupMissedRecords"}', value: 1}
          - {labels: '{alertname="KaasTransactionHangs"}', value: 1}
          - {labels: '{alertname="KaasRecordsRewritten"}', value: 1}
          - {labels: '{alertname="KaasOperatorDown"}', value: 1}
          - {labels: '{alertname="KaasOperatorFailing"}', value: 1}
    alert_rule_test:
      - alertname: KaasPartitionDamaged
        eval_time: 421m
        exp_alerts:
          - exp_labels: {severity: critical, job: kaas, namespace: kafka}
            exp_annotations:
              summary: 'Partitions with damaged data: 3. kaas status names them'
              runbook_url: docs/runbook.md#kaaspartitiondamaged
      - alertname: KaasGroupStuck
        eval_time: 480m
        exp_alerts:
          - exp_labels: {severity: warning, job: kaas, namespace: kafka, group: billing, topic: orders, partition: "0"}
            exp_annotations:
              summary: Group billing has not read from orders, partition 0, for half an hour
              runbook_url: docs/runbook.md#kaasgroupstuck

  # Retention passes several groups. Kafka Streams purges up to a commit that is scraped a minute later.
  - interval: 1m
    input_series:
      - {series: 'kaas_partition_log_start{pod="kaas-0", topic="orders", partition="0"}', values: '0x5 90x10'}
      - {series: 'kaas_partition_log_start{pod="kaas-0", topic="app-repartition", partition="0"}', values: '100+100x15'}
      - {series: 'kaas_group_offset{pod="kaas-1", group="stuck", topic="orders", partition="0"}', values: '10x15'}
      - {series: 'kaas_group_offset{pod="kaas-1", group="forgotten", topic="orders", partition="0"}', values: '10x15'}
      - {series: 'kaas_group_offset{pod="kaas-1", group="app", topic="orders", partition="0"}', values: '89x15'}
      - {series: 'kaas_group_offset{pod="kaas-1", group="app", topic="app-repartition", partition="0"}', values: '0+100x15'}
      - {series: 'kaas_group_active{pod="kaas-1", group="stuck"}', values: '1x15'}
      - {series: 'kaas_group_active{pod="kaas-1", group="app"}', values: '1x15'}
    promql_expr_test:
      - expr: count by (group, topic) (ALERTS{alertstate="firing", alertname="KaasGroupMissedRecords"})
        eval_time: 12m
        exp_samples:
          - {labels: '{group="stuck", topic="orders"}', value: 1}

  # Problems of an old cluster: two that last, of which one comes and goes, and two that pass.
  - interval: 1m
    input_series:
      - {series: 'kaas_problems{job="kaas", namespace="kafka", kind="GroupMetricsOmitted"}', values: '1x20 0x10'}
      - {series: 'kaas_problems{job="kaas", namespace="kafka", kind="CoordinatorMemoryLow"}', values: '1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x10'}
      - {series: 'kaas_problems{job="kaas", namespace="brief", kind="GroupMetricsOmitted"}', values: '0x9 1x10 0x10'}
      - {series: 'kaas_problems{job="kaas", namespace="brief", kind="CoordinatorMemoryLow"}', values: '0x11 1x5 0x13'}
    promql_expr_test:
      - expr: count by (alertname, namespace, severity) (ALERTS{alertstate="firing", alertname=~"KaasGroupMetricsOmitted|KaasCoordinatorMemoryLow|KaasProblem"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="KaasGroupMetricsOmitted", namespace="kafka", severity="warning"}', value: 1}
          - {labels: '{alertname="KaasCoordinatorMemoryLow", namespace="kafka", severity="warning"}', value: 1}
      - expr: ALERTS{alertname=~"KaasGroupMetricsOmitted|KaasCoordinatorMemoryLow"}
        eval_time: 30m
        exp_samples: []

  # Shortages that last, also with gaps, and one that passes.
  - interval: 1m
    input_series:
      - {series: 'kaas_problems{job="kaas", namespace="kafka", kind="ShortOfCPU"}', values: '1 0 1 0 1 0 1 0 1 0 1'}
      - {series: 'kaas_problems{job="kaas", namespace="kafka", kind="ShortOfMemory"}', values: '1x10'}
      - {series: 'kaas_problems{job="kaas", namespace="brief", kind="ShortOfCPU"}', values: '0x7 1 0 0'}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", alertname=~"KaasShortOf.*"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="KaasShortOfCPU", namespace="kafka"}', value: 1}
          - {labels: '{alertname="KaasShortOfMemory", namespace="kafka"}', value: 1}

  # Nothing arrives at all.
  - interval: 1m
    input_series: [{series: 'up{job="kaas"}', values: '0x60'}]
    alert_rule_test:
      - alertname: KaasNotMeasured
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No kaas broker is measured
              runbook_url: docs/runbook.md#kaasnotmeasured

  # Mirrors: one is well, one is paused, and two are in trouble.
  - interval: 1m
    input_series:
      - {series: 'kaas_mirror_topics{mirror="well", state="failed"}', values: '0x60'}
      - {series: 'kaas_mirror_topics{mirror="well", state="mirroring"}', values: '3x60'}
      - {series: 'kaas_mirror_lag_seconds{mirror="well", topic="a"}', values: '1x60'}
      - {series: 'kaas_mirror_offsets_age_seconds{mirror="well"}', values: '65x60'}
      - {series: 'kaas_mirror_records_left_behind{mirror="well", topic="b"}', values: '0x60'}
      - {series: 'kaas_mirror_topics{mirror="paused", state="paused"}', values: '3x60'}
      - {series: 'kaas_mirror_lag_seconds{mirror="paused", topic="c"}', values: '0+60x60'}
      - {series: 'kaas_mirror_offsets_age_seconds{mirror="paused"}', values: '0+60x60'}
      - {series: 'kaas_mirror_topics{mirror="cut-off", state="paused"}', values: '0x60'}
      - {series: 'kaas_mirror_lag_seconds{mirror="cut-off", topic="d"}', values: '0+60x60'}
      - {series: 'kaas_mirror_lag_seconds{mirror="cut-off", topic="e"}', values: '0+60x60'}
      - {series: 'kaas_mirror_offsets_age_seconds{mirror="cut-off"}', values: '0+60x60'}
      - {series: 'kaas_mirror_topics{mirror="broken", state="failed"}', values: '1x60'}
      - {series: 'kaas_mirror_topics{mirror="broken", state="blocked"}', values: '2x60'}
      - {series: 'kaas_mirror_records_left_behind{mirror="broken", topic="f"}', values: '12x60'}
    promql_expr_test:
      - expr: count by (alertname, mirror) (ALERTS{alertstate="firing", alertname=~"KaasMirror.*"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="KaasMirrorBehind", mirror="cut-off"}', value: 1}
          - {labels: '{alertname="KaasMirrorBehind", mirror="paused"}', value: 1}
          - {labels: '{alertname="KaasMirrorOffsetsStale", mirror="cut-off"}', value: 1}
          - {labels: '{alertname="KaasMirrorTopicsStopped", mirror="broken"}', value: 2}
          - {labels: '{alertname="KaasMirrorRecordsLeftBehind", mirror="broken"}', value: 1}
  - name: tiered storage
    interval: 1m
    input_series:
      - {series: 'kaas_storage_remote_owner{job="well"}', values: '1x37 0x2 1x20'}
      - {series: 'kaas_storage_remote_copy_lag_bytes{job="well", topic="a"}', values: '300000000x60'}
      - {series: 'kaas_partition_size_bytes{job="well", topic="a", partition="0"}', values: '1x60'}
      - {series: 'kaas_partition_size_bytes{job="well", topic="a", partition="1"}', values: '1x60'}
      - {series: 'kaas_storage_remote_requests_total{job="well", operation="get", outcome="ok"}', values: '0+100x60'}
      - {series: 'kaas_storage_remote_requests_total{job="well", operation="get", outcome="failed"}', values: '0+1x60'}
      - {series: 'kaas_storage_remote_requests_total{job="damaged", operation="get", outcome="ok"}', values: '0+100x60'}
      - {series: 'kaas_storage_remote_requests_total{job="damaged", operation="get", outcome="damaged"}', values: '0+1x60'}
      - {series: 'kaas_storage_remote_owner{job="down"}', values: '0x60'}
      - {series: 'kaas_storage_remote_copy_lag_bytes{job="down", topic="a"}', values: '300000000x60'}
      - {series: 'kaas_partition_size_bytes{job="down", topic="a", partition="0"}', values: '1x60'}
      - {series: 'kaas_storage_remote_requests_total{job="down", operation="put", outcome="failed"}', values: '0+1x60'}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing", alertname=~"Kaas(Tiering|Remote).*"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="KaasTieringStopped", job="down"}', value: 1}
          - {labels: '{alertname="KaasTieringBehind", job="down"}', value: 1}
          - {labels: '{alertname="KaasRemoteRequestsFailing", job="down"}', value: 1}
          - {labels: '{alertname="KaasRemoteRequestsFailing", job="damaged"}', value: 1}

  # Three brokers become standbys. The listener of another cluster is pending for only five minutes.
  - interval: 1m
    input_series:
      - {series: 'kaas_problems{job="kaas", namespace="kafka", pod="kaas-0", kind="WritesFailing"}', values: '1x20'}
      - {series: 'kaas_problems{job="kaas", namespace="kafka", pod="kaas-1", kind="BrokerSlow"}', values: '1x20'}
      - {series: 'kaas_problems{job="kaas", namespace="kafka", pod="kaas-2", kind="ListenerPending"}', values: '1x20'}
      - {series: 'kaas_problems{job="scaled", namespace="kafka", pod="kaas-2", kind="ListenerPending"}', values: '0x15 1x5'}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing", alertname=~"Kaas(WritesFailing|BrokerSlow|Problem)"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KaasWritesFailing", job="kaas"}', value: 1}
          - {labels: '{alertname="KaasBrokerSlow", job="kaas"}', value: 1}
          - {labels: '{alertname="KaasProblem", job="kaas"}', value: 1}

  # Retention frees the team shop every other minute. Its errors are no fault of the brokers, unlike
  # those of Fetch, and those of another cluster.
  - interval: 1m
    input_series:
      - {series: 'kaas_team_used_bytes{job="kaas", namespace="kafka", pod="kaas-0", prefix="shop."}', values: '90 101 90 101 90 101 90 101 90 101 90 101 90 101 90 101 90 101 90 101 90'}
      - {series: 'kaas_problems{job="kaas", namespace="kafka", pod="kaas-0", kind="TeamFull"}', values: '0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0'}
      - {series: 'kaas_team_limit_bytes{job="kaas", namespace="kafka", pod="kaas-0", prefix="shop."}', values: '100x20'}
      - {series: 'kaas_team_used_bytes{job="kaas", namespace="kafka", pod="kaas-0", prefix="billing."}', values: '80x20'}
      - {series: 'kaas_team_limit_bytes{job="kaas", namespace="kafka", pod="kaas-0", prefix="billing."}', values: '100x20'}
      - {series: 'kaas_team_used_bytes{job="kaas", namespace="kafka", pod="kaas-0", prefix="raised."}', values: '100x20'}
      - {series: 'kaas_team_limit_bytes{job="kaas", namespace="kafka", pod="kaas-0", prefix="raised."}', values: '100x18 200x1'}
      - {series: 'kaas_response_errors_total{job="kaas", namespace="kafka", pod="kaas-1", api="Produce", error="KAFKA_STORAGE_ERROR"}', values: '0+5x20'}
      - {series: 'kaas_response_errors_total{job="kaas", namespace="kafka", pod="kaas-1", api="Fetch", error="KAFKA_STORAGE_ERROR"}', values: '0+5x20'}
      - {series: 'kaas_response_errors_total{job="other", namespace="kafka", pod="other-0", api="Produce", error="KAFKA_STORAGE_ERROR"}', values: '0+5x20'}
      - {series: 'kaas_problems{job="other", namespace="kafka", pod="other-0", kind="TeamFull"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname, job, prefix, api) (ALERTS{alertstate="firing", alertname=~"Kaas(Team.*|ServerErrors)"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KaasTeamFull", job="kaas", prefix="shop."}', value: 1}
          - {labels: '{alertname="KaasTeamAlmostFull", job="kaas", prefix="billing."}', value: 1}
          - {labels: '{alertname="KaasServerErrors", job="kaas", api="Fetch"}', value: 1}
          - {labels: '{alertname="KaasServerErrors", job="other", api="Produce"}', value: 1}
