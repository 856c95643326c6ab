rule_files: [../../../../../deploy/helm/kaas/rules/canary.yaml]
evaluation_interval: 1m

tests:
  - name: a failover is no alert, but a loss, a stall and slow writes are
    interval: 1m
    input_series:
      - {series: 'kaas_drill_available{job="well"}', values: '1x10 0 1x20'}
      - {series: 'kaas_drill_stall_seconds{job="well"}', values: '1x10 15 1x20'}
      - {series: 'kaas_drill_violations_total{job="well"}', values: '0x30'}
      - {series: 'kaas_drill_latency_seconds_bucket{job="well", operation="produce", le="0.5"}', values: '0+360x30'}
      - {series: 'kaas_drill_latency_seconds_bucket{job="well", operation="produce", le="+Inf"}', values: '0+360x30'}
      - {series: 'kaas_drill_violations_total{job="losing"}', values: '0x5 3x25'}
      - {series: 'kaas_drill_stall_seconds{job="stalled"}', values: '0+60x30'}
      - {series: 'kaas_drill_latency_seconds_bucket{job="slow", operation="produce", le="0.5"}', values: '0+90x30'}
      - {series: 'kaas_drill_latency_seconds_bucket{job="slow", operation="produce", le="5"}', values: '0+100x30'}
      - {series: 'kaas_drill_latency_seconds_bucket{job="slow", operation="produce", le="+Inf"}', values: '0+100x30'}
    promql_expr_test:
      - expr: count by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{job="losing", alertname="KaasCanaryViolation"}', value: 1}
          - {labels: '{job="stalled", alertname="KaasCanaryStalled"}', value: 1}
          - {labels: '{job="slow", alertname="KaasCanarySlow"}', value: 1}

  - name: no canary
    interval: 1m
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KaasCanaryNotMeasured"}', value: 1}
