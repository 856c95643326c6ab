# Alerts that take a day. promtool evaluates every rule at every step, so the steps are long.
rule_files: [../../../../../deploy/helm/kaas/rules/kaas.yaml]
evaluation_interval: 30m

tests:
  - name: backups
    interval: 5m
    input_series:
      - {series: 'kaas_backup_last_timestamp_seconds{job="daily"}', values: '0x300 86400x60'}
      - {series: 'kaas_backup_last_timestamp_seconds{job="failing"}', values: '0x360'}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="KaasBackupOld"})
        eval_time: 29h
        exp_samples:
          - {labels: '{job="failing"}', value: 1}

  - name: one of two clusters is gone
    interval: 5m
    input_series:
      - {series: 'kaas_controller{job="well"}', values: '1x24'}
      - {series: 'kaas_controller{job="gone"}', values: '1 stale'}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="KaasNotMeasured"})
        eval_time: 2h
        exp_samples:
          - {labels: '{job="gone"}', value: 1}
