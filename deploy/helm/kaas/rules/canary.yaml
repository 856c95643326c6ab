# Rules for the canary, `kaas drill --forever`. The chart adds them to those of kaas.yaml with
# canary.enabled=true. docs/operate/canary.md says what to do about each alert.
groups:
  - name: kaas.canary
    rules:
      - alert: KaasCanaryViolation
        # The counter stays up until the canary restarts, and so does the alert.
        expr: sum by (job, namespace, kind) (kaas_drill_violations_total) > 0
        labels: {severity: critical}
        annotations:
          summary: 'The cluster has not kept what it acknowledged to the canary: {{ $labels.kind }}'
          runbook_url: docs/operate/canary.md#kaascanaryviolation
      - alert: KaasCanaryStalled
        expr: max by (job, namespace, volume, operation) (kaas_drill_stall_seconds) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The operation {{ $labels.operation }} of the canary fails on the volume {{ $labels.volume }}'
          runbook_url: docs/operate/canary.md#kaascanarystalled
      - alert: KaasCanarySlow
        expr: |-
          histogram_quantile(0.99,
            sum by (job, namespace, volume, le) (rate(kaas_drill_latency_seconds_bucket{operation="produce"}[5m]))
          ) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The canary waits long for acknowledgements on the volume {{ $labels.volume }}'
          runbook_url: docs/operate/canary.md#kaascanaryslow
      - alert: KaasCanaryNotMeasured
        expr: absent(kaas_drill_available)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The canary does not run, or is not scraped'
          runbook_url: docs/operate/canary.md#kaascanarynotmeasured
