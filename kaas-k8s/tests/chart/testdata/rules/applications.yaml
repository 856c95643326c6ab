# Healthy applications raise no alert, and stuck ones still do. Each group is named for its topic.
rule_files: [../../../../../deploy/helm/kaas/rules/kaas.yaml]
evaluation_interval: 1m

tests:
  - interval: 1m
    input_series:
      - {series: 'kaas_controller{job="kaas", namespace="kafka"}', values: '1x480'}
      # The last transaction was aborted, and retention deletes it later.
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", topic="aborted", partition="0"}', values: '1+10x400 4500x80'}
      - {series: 'kaas_partition_log_start{job="kaas", namespace="kafka", topic="aborted", partition="0"}', values: '0x450 4500x30'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", group="aborted", topic="aborted", partition="0"}', values: '0+10x400 4000x80'}
      - {series: 'kaas_partition_record_end{job="kaas", namespace="kafka", topic="aborted", partition="0"}', values: '_x402 4000x79'}
      # Three producers have gone quiet, and the group has not committed past their last markers.
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", topic="markers", partition="0"}', values: '3+10x400 4003x80'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", group="markers", topic="markers", partition="0"}', values: '0+10x400 4000x80'}
      - {series: 'kaas_partition_record_end{job="kaas", namespace="kafka", topic="markers", partition="0"}', values: '_x402 4000x79'}
      # A mirrored topic has markers without transactional ids.
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="copy", topic="mirrored", partition="0"}', values: '1+10x400 4001x80'}
      - {series: 'kaas_group_offset{job="kaas", namespace="copy", group="mirrored", topic="mirrored", partition="0"}', values: '0+10x400 4000x80'}
      - {series: 'kaas_partition_record_end{job="kaas", namespace="copy", topic="mirrored", partition="0"}', values: '_x402 4000x79'}
      # After a quiet hour, a transaction stays open for 14 minutes.
      - {series: 'kaas_partition_record_end{job="kaas", namespace="kafka", topic="burst", partition="0"}', values: '_x402 4000x59 stale'}
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", topic="burst", partition="0"}', values: '2+10x400 4002x60 5000x20'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", group="burst", topic="burst", partition="0"}', values: '0+10x400 4000x74 4999x6'}
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", topic="busy", partition="0"}', values: '9000+9000x480'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", group="busy", topic="busy", partition="0"}', values: '0+8000x480'}
      # These three are stuck on quiet topics.
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", topic="one", partition="0"}', values: '1+10x400 4001x80'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", group="one", topic="one", partition="0"}', values: '0+10x400 4000x80'}
      - {series: 'kaas_partition_record_end{job="kaas", namespace="kafka", topic="four", partition="0"}', values: '_x402 4001x79'}
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="kafka", topic="four", partition="0"}', values: '4+10x400 4004x80'}
      - {series: 'kaas_group_offset{job="kaas", namespace="kafka", group="four", topic="four", partition="0"}', values: '0+10x400 4000x80'}
      - {series: 'kaas_partition_high_watermark{job="kaas", namespace="copy", topic="two", partition="0"}', values: '2+10x400 4002x80'}
      - {series: 'kaas_group_offset{job="kaas", namespace="copy", group="two", topic="two", partition="0"}', values: '0+10x400 4000x80'}
    promql_expr_test:
      - expr: max by (alertname, group) (max_over_time(ALERTS{alertstate="firing"}[8h]))
        eval_time: 480m
        exp_samples:
          - {labels: '{alertname="KaasGroupStuck", group="four"}', value: 1}
          - {labels: '{alertname="KaasGroupStuck", group="two"}', value: 1}
          - {labels: '{alertname="KaasGroupStuck", group="one"}', value: 1}

  # Partitions without a committed offset. Each log starts at 100.
  - interval: 1m
    input_series:
      - {series: 'kaas_controller', values: '1x120'}
      # It has read partition 0 and stopped. Then records go to partition 1.
      - {series: 'kaas_partition_high_watermark{topic="stopped", partition="1"}', values: '100x20 40100x100'}
      - {series: 'kaas_partition_log_start{topic="stopped", partition="1"}', values: '100x120'}
      - {series: 'kaas_group_uncommitted{group="stopped", topic="stopped", partition="1"}', values: '1x120'}
      - {series: 'kaas_group_active{group="stopped"}', values: '1x10'}
      - {series: 'kaas_group_offset{group="stopped", topic="stopped", partition="0"}', values: '7x120'}
      # It fails on its first record, and is gone between its restarts.
      - {series: 'kaas_partition_high_watermark{topic="crashing", partition="1"}', values: '105x120'}
      - {series: 'kaas_partition_log_start{topic="crashing", partition="1"}', values: '100x120'}
      - {series: 'kaas_group_uncommitted{group="crashing", topic="crashing", partition="1"}', values: '1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1'}
      - {series: 'kaas_group_active{group="crashing"}', values: '1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1 stale _x3 1'}
      # It began at the end, and no record has come to partition 1 since.
      - {series: 'kaas_partition_high_watermark{topic="latest", partition="1"}', values: '600x120'}
      - {series: 'kaas_partition_log_start{topic="latest", partition="1"}', values: '100x120'}
      - {series: 'kaas_group_uncommitted{group="latest", topic="latest", partition="1"}', values: '1x120'}
      - {series: 'kaas_group_active{group="latest"}', values: '1x120'}
      - {series: 'kaas_group_offset{group="latest", topic="latest", partition="0"}', values: '7x120'}
      # Nobody has used it for days.
      - {series: 'kaas_partition_high_watermark{topic="forgotten", partition="1"}', values: '100+1x120'}
      - {series: 'kaas_partition_log_start{topic="forgotten", partition="1"}', values: '100x120'}
      - {series: 'kaas_group_uncommitted{group="forgotten", topic="forgotten", partition="1"}', values: '1x120'}
      - {series: 'kaas_group_offset{group="forgotten", topic="forgotten", partition="0"}', values: '7x120'}
      # All records of partition 1 are aborted.
      - {series: 'kaas_partition_high_watermark{topic="aborted", partition="1"}', values: '100x20 110x100'}
      - {series: 'kaas_partition_log_start{topic="aborted", partition="1"}', values: '100x120'}
      - {series: 'kaas_group_uncommitted{group="aborted", topic="aborted", partition="1"}', values: '1x120'}
      - {series: 'kaas_group_active{group="aborted"}', values: '1x120'}
      - {series: 'kaas_group_offset{group="aborted", topic="aborted", partition="0"}', values: '7x120'}
      - {series: 'kaas_partition_record_end{topic="aborted", partition="1"}', values: '_x21 100x100'}
    promql_expr_test:
      - expr: sum by (group) (kaas:group_lag:records{group=~"stopped|crashing"})
        eval_time: 120m
        exp_samples:
          - {labels: '{group="stopped"}', value: 40000}
          - {labels: '{group="crashing"}', value: 5}
      - expr: max by (alertname, group) (max_over_time(ALERTS{alertstate="firing"}[2h]))
        eval_time: 120m
        exp_samples:
          - {labels: '{alertname="KaasGroupStuck", group="stopped"}', value: 1}
          - {labels: '{alertname="KaasGroupStuck", group="crashing"}', value: 1}
