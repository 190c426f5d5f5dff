# Prometheus rules. The runbook is in src/docs/guide/operations.md#alerts
groups:
  - name: queues
    rules:
      - alert: QueueStuck
        expr: max by (queue) (kafka_queue_head_age_seconds) > 60
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "A record of {{ $labels.queue }} has been unsettled for more than a minute"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueWindowNearlyFull
        expr: max by (queue) (kafka_queue_ledger_fill) > 0.9
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "A partition of {{ $labels.queue }} is about to stop"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueStandsStill
        expr: sum by (queue) (kafka_queue_outstanding) > 0 and sum by (queue) (increase(kafka_queue_records_total[10m])) == 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.queue }} has records, but settled none for ten minutes"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueuePaused
        expr: max by (queue) (kafka_queue_circuits_paused) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.queue }} is paused because a service fails"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueWithoutConsumer
        expr: sum by (queue) (kafka_queue_partitions) == 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "No instance reads {{ $labels.queue }}"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueCommitsFail
        expr: sum by (queue) (kafka_queue_findings{kind="commits_failing"}) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.queue }} cannot commit its offsets"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueDeadLettersNotWritten
        expr: sum by (queue) (increase(kafka_queue_dlq_publish_failures_total[10m])) > 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "Dead letters of {{ $labels.queue }} cannot be written"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueRecordsExpired
        expr: sum by (queue) (increase(kafka_queue_retention_lost_total[10m])) > 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "The broker deleted records of {{ $labels.queue }} before they were read"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueDeadLetters
        expr: sum by (queue) (increase(kafka_queue_records_total{outcome="dlq"}[10m])) > 10
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.queue }} has dead-lettered more than ten records in ten minutes"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
      - alert: QueueFetchTooWide
        expr: sum by (queue) (kafka_queue_findings{kind="fetch_too_wide"}) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A consumer of {{ $labels.queue }} has so many partitions that it can stall the brokers"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#overloaded-brokers
      - alert: QueueFinding
        expr: sum by (queue, kind) (kafka_queue_findings{kind!~"paused|commits_failing|fetch_too_wide|topic_drained"}) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.queue }} has the finding {{ $labels.kind }}"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/guide/operations.md#alerts
