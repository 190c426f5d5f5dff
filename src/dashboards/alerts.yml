# Prometheus rules. The runbook is in src/docs/operate/alerts.md#alerts
#
# One cause pages once. A rule is silent while a cause exists that explains it, and for five minutes afterwards.
#
# Two services may have the same queue id. The labels cluster, namespace, job, app and application tell services apart; a missing one does no harm.
# If yours differ only in another label, add it to each of these lists.
groups:
  - name: queues
    rules:
      - record: queue:cause
        expr: max by (cluster, namespace, job, app, application, queue) (kafka_queue_findings{kind="broker"}) > 0
        labels:
          cause: broker
      # Without an instance there is no meter. To end the alert for a queue that you have removed, silence it for a day.
      - record: queue:cause
        expr: |
          group by (cluster, namespace, job, app, application, queue) (last_over_time(kafka_queue_partitions[1d]))
          unless sum by (cluster, namespace, job, app, application, queue) (kafka_queue_partitions) > 0
        labels:
          cause: no_consumer
      - record: queue:cause
        expr: max by (cluster, namespace, job, app, application, queue) (kafka_queue_operator_paused) > 0
        labels:
          cause: operator
      - record: queue:cause
        expr: |
          max by (cluster, namespace, job, app, application, queue) (kafka_queue_circuits_paused) > 0
          and sum by (cluster, namespace, job, app, application, queue) (kafka_queue_lag) > 0
        labels:
          cause: outage
      - record: queue:cause
        expr: sum by (cluster, namespace, job, app, application, queue) (increase(kafka_queue_dlq_publish_failures_total[2m])) > 0
        labels:
          cause: dead_letters
      - record: queue:cause
        expr: max by (cluster, namespace, job, app, application, queue) (kafka_queue_stuck_seconds) > 60
        labels:
          cause: stuck
      # increase() misses what a process counts before its first scrape. So each counter takes the first of these that applies:
      # all of it in a new process, its increase over a reset, the difference to its earlier value, or all of it in a new series.
      # If an old process is scraped for the first time, only its increase counts.
      - record: queue:expired_records:increase10m
        expr: |
          sum by (cluster, namespace, job, app, application, queue) (
            last_over_time(kafka_queue_retention_lost_total[10m]) and on (cluster, namespace, job, app, application, instance) process_uptime_seconds < 600
            or increase(kafka_queue_retention_lost_total[10m]) and resets(kafka_queue_retention_lost_total[10m]) > 0
            or last_over_time(kafka_queue_retention_lost_total[10m]) - last_over_time(kafka_queue_retention_lost_total[1h] offset 10m) >= 0
            or last_over_time(kafka_queue_retention_lost_total[10m])
              unless on (cluster, namespace, job, app, application, instance) (process_uptime_seconds unless process_uptime_seconds offset 10m)
            or increase(kafka_queue_retention_lost_total[10m]))
      - record: queue:dead_letters:increase10m
        expr: |
          sum by (cluster, namespace, job, app, application, queue) (
            last_over_time(kafka_queue_records_total{outcome="dlq"}[10m]) and on (cluster, namespace, job, app, application, instance) process_uptime_seconds < 600
            or increase(kafka_queue_records_total{outcome="dlq"}[10m]) and resets(kafka_queue_records_total{outcome="dlq"}[10m]) > 0
            or last_over_time(kafka_queue_records_total{outcome="dlq"}[10m]) - last_over_time(kafka_queue_records_total{outcome="dlq"}[1h] offset 10m) >= 0
            or last_over_time(kafka_queue_records_total{outcome="dlq"}[10m])
              unless on (cluster, namespace, job, app, application, instance) (process_uptime_seconds unless process_uptime_seconds offset 10m)
            or increase(kafka_queue_records_total{outcome="dlq"}[10m]))

      - alert: QueueBrokerUnreachable
        expr: count by (cluster, namespace, job, app, application) (queue:cause{cause="broker"})
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "Queues get no answer from Kafka, or are denied"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueWithoutConsumer
        expr: |
          max by (cluster, namespace, job, app, application, queue) (queue:cause{cause="no_consumer"})
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "No instance reads {{ $labels.queue }}"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueuePaused
        expr: |
          max by (cluster, namespace, job, app, application, queue) (queue:cause{cause="outage"})
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker|operator"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.queue }} is paused because a service fails"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueCommitsFail
        expr: |
          sum by (cluster, namespace, job, app, application, queue) (kafka_queue_findings{kind="commits_failing"}) > 0
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker|no_consumer"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.queue }} cannot commit its offsets"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueDeadLettersNotWritten
        expr: |
          max by (cluster, namespace, job, app, application, queue) (queue:cause{cause="dead_letters"})
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "Dead letters of {{ $labels.queue }} cannot be written"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      # As the verdict: the finding covers one instance, and the gauge adds up all.
      - alert: QueueRecordsFail
        expr: |
          sum by (cluster, namespace, job, app, application, queue) (kafka_queue_findings{kind="records_failing"}) > 0
          or sum by (cluster, namespace, job, app, application, queue) (kafka_queue_latest_records{outcome="failed"}) >= 10.5
            >= sum by (cluster, namespace, job, app, application, queue) (kafka_queue_latest_records) / 4
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "At least a quarter of the records of {{ $labels.queue }} fail for good"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      # The age is NaN while the table cannot be read.
      - alert: QueueOutboxBehind
        expr: |
          group by (cluster, namespace, job, app, application) (kafka_queue_outbox_oldest_age_seconds unless kafka_queue_outbox_oldest_age_seconds <= 60)
          unless on (cluster, namespace, job, app, application) max_over_time(queue:cause{cause=~"broker"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "Committed records of {{ $labels.job }} wait in its outbox"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/outbox.md
      - alert: QueueStuck
        expr: |
          max by (cluster, namespace, job, app, application, queue) (queue:cause{cause="stuck"})
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker|operator|outage|dead_letters"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "A record has held a partition of {{ $labels.queue }} for more than five minutes"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueStandsStill
        expr: |
          sum by (cluster, namespace, job, app, application, queue) (kafka_queue_waiting{reason=~"slot|fetch"}) > 0
          and sum by (cluster, namespace, job, app, application, queue) (increase(kafka_queue_records_total[10m])) == 0
          and on (cluster, namespace, job, app, application, queue) kafka_queue_records_total offset 10m
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~".+"}[5m])
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.queue }} has records that could run, but settled none for ten minutes"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueRecordsExpired
        expr: queue:expired_records:increase10m > 0
        for: 0m
        labels:
          severity: page
        annotations:
          summary: "The broker deleted records of {{ $labels.queue }} before they were read"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueWindowNearlyFull
        expr: |
          max by (cluster, namespace, job, app, application, queue) (kafka_queue_ledger_fill) > 0.9
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~".+"}[5m])
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A partition of {{ $labels.queue }} is about to stop"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueDeadLetters
        expr: queue:dead_letters:increase10m > 10
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.queue }} has dead-lettered more than ten records in ten minutes"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueDeadLettersExpiring
        expr: sum by (cluster, namespace, job, app, application, queue) (kafka_queue_findings{kind="letters_expiring"}) > 0
        for: 0m
        labels:
          severity: ticket
        annotations:
          summary: "Kafka will soon delete unresolved dead letters of {{ $labels.queue }}"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/dead-letters.md#how-long-letters-stay
      - alert: QueueFetchTooWide
        expr: sum by (cluster, namespace, job, app, application, queue) (kafka_queue_findings{kind="fetch_too_wide"}) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A consumer of {{ $labels.queue }} has so many partitions that it can stall the brokers"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/broker-load.md
      - alert: QueueOutboxStranded
        expr: max by (cluster, namespace, job, app, application) (kafka_queue_outbox_stranded) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "The outbox of {{ $labels.job }} has rows that no instance sends"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/outbox.md#rename-the-application
      # If the key holds its partition, QueueStuck pages.
      - alert: QueueKeyFailing
        expr: |
          max by (cluster, namespace, job, app, application, queue) (kafka_queue_keys_failing_age_seconds) > 300
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker|operator|outage|dead_letters"}[5m])
        labels:
          severity: ticket
        annotations:
          summary: "A key of {{ $labels.queue }} has failed for more than five minutes, and its later records wait"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueFinding
        expr: |
          sum by (cluster, namespace, job, app, application, queue, kind) (kafka_queue_findings{kind!~"paused|broker|no_partitions|commits_failing|watermark_stuck|fetch_too_wide|topic_drained|records_failing|outbox_behind|outbox_stranded|letters_expiring"}) > 0
          unless on (cluster, namespace, job, app, application, queue) max_over_time(queue:cause{cause=~"broker"}[5m])
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.queue }} has the finding {{ $labels.kind }}"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/alerts.md#alerts
      - alert: QueueProxyConfigurationRefused
        expr: max by (cluster, namespace, job, app, application) (kafka_queue_proxy_configuration_refused) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A proxy refuses its configuration, and would not start again with it"
          runbook_url: https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/proxy.md#change-queues
