# Each case lists all alerts that page within 80 minutes. Run them with: promtool test rules alerts-test.yml
rule_files: [alerts.yml]

tests:
  - name: a healthy queue pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 0+100x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="slot"}', values: 900x80 }
    promql_expr_test:
      - expr: &pages group by (alertname) (last_over_time(ALERTS{alertstate="firing", severity="page"}[80m]))
        eval_time: 80m
        exp_samples: []

  - name: all instances die
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x10 stale }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueWithoutConsumer"}', value: 1 }

  - name: one of two instances dies
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 2x10 stale }
      - { series: 'kafka_queue_partitions{queue="billing", instance="b"}', values: 2x10 4x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a restart of two minutes pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x10 stale _ 4x68 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: an operator's pause pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x80 }
      - { series: 'kafka_queue_outstanding{queue="billing"}', values: 500x80 }
      - { series: 'kafka_queue_operator_paused{queue="billing"}', values: 1x80 }
      - { series: 'kafka_queue_head_age_seconds{queue="billing"}', values: 0+60x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="pause"}', values: 500x80 }
      - { series: 'kafka_queue_ledger_fill{queue="billing"}', values: 1x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a retry delay of 30 minutes pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x80 }
      - { series: 'kafka_queue_outstanding{queue="billing"}', values: 500x80 }
      - { series: 'kafka_queue_head_age_seconds{queue="billing"}', values: 0+60x80 }
      - { series: 'kafka_queue_stuck_seconds{queue="billing"}', values: 0x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="retry_after"}', values: 1x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="key"}', values: 499x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a backlog under a rate limit pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 0+60x80 }
      - { series: 'kafka_queue_head_age_seconds{queue="billing"}', values: 900x80 }
      - { series: 'kafka_queue_stuck_seconds{queue="billing"}', values: 1x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="rate"}', values: 1000x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: an outage pages once, also while the queue recovers
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x50 8+100x30 }
      - { series: 'kafka_queue_lag{queue="billing"}', values: 5000x80 }
      - { series: 'kafka_queue_circuits_paused{queue="billing"}', values: 0x5 1x44 0x30 }
      - { series: 'kafka_queue_stuck_seconds{queue="billing"}', values: 0x4 60+60x49 0x26 }
      - { series: 'kafka_queue_ledger_fill{queue="billing"}', values: 1x55 0x25 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="slot"}', values: 20x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueuePaused"}', value: 1 }

  - name: a cluster that is down pages once for all queues
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x5 0x75 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x80 }
      - { series: 'kafka_queue_outstanding{queue="billing"}', values: 500x80 }
      - { series: 'kafka_queue_partitions{queue="mail"}', values: 4x5 0x75 }
      - { series: 'kafka_queue_findings{queue="billing", kind="broker"}', values: 0x6 1x74 }
      - { series: 'kafka_queue_findings{queue="mail", kind="broker"}', values: 0x6 1x74 }
      - { series: 'kafka_queue_findings{queue="billing", kind="commits_failing"}', values: 0x6 1x74 }
      - { series: 'kafka_queue_dlq_publish_failures_total{queue="billing"}', values: 0x5 1+2x75 }
      - { series: 'kafka_queue_stuck_seconds{queue="billing"}', values: 0x5 60+60x75 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueBrokerUnreachable"}', value: 1 }

  - name: a denied dead-letter topic pages once
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x80 }
      - { series: 'kafka_queue_outstanding{queue="billing"}', values: 500x80 }
      - { series: 'kafka_queue_dlq_publish_failures_total{queue="billing"}', values: 0+2x80 }
      - { series: 'kafka_queue_stuck_seconds{queue="billing"}', values: 0+60x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="slot"}', values: 9x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueDeadLettersNotWritten"}', value: 1 }

  - name: one failed write pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_dlq_publish_failures_total{queue="billing"}', values: 0x10 1x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: hanging handlers page once
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x80 }
      - { series: 'kafka_queue_outstanding{queue="billing"}', values: 500x80 }
      - { series: 'kafka_queue_stuck_seconds{queue="billing"}', values: 0+60x80 }
      - { series: 'kafka_queue_ledger_fill{queue="billing"}', values: 1x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="slot"}', values: 250x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueStuck"}', value: 1 }

  - name: a failing key opens a ticket, unless the queue is paused
    interval: 1m
    input_series:
      - { series: 'kafka_queue_keys_failing_age_seconds{queue="ledger"}', values: 0+60x80 }
      - { series: 'kafka_queue_keys_failing_age_seconds{queue="brief"}', values: 15x80 }
      - { series: 'kafka_queue_keys_failing_age_seconds{queue="paused"}', values: 0+60x80 }
      - { series: 'kafka_queue_operator_paused{queue="paused"}', values: 1x80 }
    promql_expr_test:
      - expr: group by (queue) (ALERTS{alertstate="firing", alertname="QueueKeyFailing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{queue="ledger"}', value: 1 }

  - name: records that could run but do not page once
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing"}', values: 7x80 }
      - { series: 'kafka_queue_outstanding{queue="billing"}', values: 500x80 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="slot"}', values: 500x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueStandsStill"}', value: 1 }

  - name: two causes page twice
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_findings{queue="billing", kind="commits_failing"}', values: 1x80 }
      - { series: 'kafka_queue_retention_lost_total{queue="billing"}', values: 0x10 5x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueCommitsFail"}', value: 1 }
          - { labels: '{alertname="QueueRecordsExpired"}', value: 1 }

  - name: a refused file is one ticket for all proxies
    interval: 1m
    input_series:
      - { series: 'kafka_queue_proxy_configuration_refused{instance="a"}', values: 1x10 }
      - { series: 'kafka_queue_proxy_configuration_refused{instance="b"}', values: 1x10 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QueueProxyConfigurationRefused"}', value: 1 }

  - name: a renamed field pages within a minute
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="failed"}', values: 0x10 600x70 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="processed"}', values: 600x10 0x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="QueueRecordsFail"}', value: 1 }

  - name: all records of a quiet queue fail
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing", outcome="dlq", reason="nack"}', values: 0+1x80 }
      - { series: 'kafka_queue_findings{queue="billing", kind="records_failing"}', values: 0x10 1x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueRecordsFail"}', value: 1 }

  - name: the failures of a quiet queue add up over instances
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="failed", instance="a"}', values: 6x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="failed", instance="b"}', values: 6x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="processed", instance="b"}', values: 36x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueRecordsFail"}', value: 1 }

  - name: less than a quarter of the latest records pages nobody, whatever the counters say
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="failed", instance="a"}', values: 12x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="processed", instance="a"}', values: 37x80 }
      - { series: 'kafka_queue_records_total{queue="billing", outcome="dlq", reason="nack"}', values: 0+12x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a few bad records on a quiet queue page nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="failed"}', values: 0x10 5x70 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="processed"}', values: 0x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a tenth of declined cards pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="failed"}', values: 100x80 }
      - { series: 'kafka_queue_latest_records{queue="billing", outcome="processed"}', values: 900x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: what an operator dead-letters pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="billing"}', values: 4x80 }
      - { series: 'kafka_queue_records_total{queue="billing", outcome="acked"}', values: 0x80 }
      - { series: 'kafka_queue_records_total{queue="billing", outcome="dlq", reason="operator"}', values: 0x10 500x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a row stays in the outbox
    interval: 1m
    input_series:
      - { series: 'kafka_queue_outbox_oldest_age_seconds{job="shop"}', values: 0x10 0+60x70 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QueueOutboxBehind"}', value: 1 }

  - name: an outbox that catches up pages nobody
    interval: 1m
    input_series:
      - { series: 'kafka_queue_outbox_oldest_age_seconds{job="shop"}', values: 0x10 60 120 0x68 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: records expire while the service is down, and a new pod finds that
    interval: 1m
    input_series:
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="a"}', values: 0x10 stale }
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="b"}', values: _x40 50x40 }
    promql_expr_test:
      - expr: &firing group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 41m
        exp_samples:
          - { labels: '{alertname="QueueRecordsExpired"}', value: 1 }

  - name: that alert ends after ten minutes
    interval: 1m
    input_series:
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="b"}', values: _x40 50x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 51m
        exp_samples: []

  - name: rows of a renamed service raise one alert
    interval: 1m
    input_series:
      - { series: 'kafka_queue_outbox_stranded{job="shop"}', values: 5x15 }
      - { series: 'kafka_queue_findings{queue="billing", job="shop", kind="outbox_stranded"}', values: 1x15 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QueueOutboxStranded"}', value: 1 }

  - name: records expire before a restart under the same name
    interval: 1m
    input_series:
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="a"}', values: 0x10 stale _x28 50x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 41m
        exp_samples:
          - { labels: '{alertname="QueueRecordsExpired"}', value: 1 }

  - name: as many records expire as before the restart
    interval: 1m
    input_series:
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="a"}', values: 50x30 stale _x8 50x40 }
      - { series: 'process_uptime_seconds{instance="a"}', values: 9000+60x30 stale _x8 30+60x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 41m
        exp_samples:
          - { labels: '{alertname="QueueRecordsExpired"}', value: 1 }

  - name: failed scrapes and a restart do not repeat an old alert
    interval: 1m
    input_series:
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="a"}', values: 50x30 stale _x8 50x20 0x20 }
    promql_expr_test:
      - expr: group by (alertname) (last_over_time(ALERTS[60m]))
        eval_time: 80m
        exp_samples: []

  - name: a new pod dead-letters before its first scrape
    interval: 1m
    input_series:
      - { series: 'kafka_queue_records_total{queue="billing", outcome="dlq", reason="nack"}', values: _x40 11x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 41m
        exp_samples:
          - { labels: '{alertname="QueueDeadLetters"}', value: 1 }

  - name: a new service does not stand still before ten minutes are over
    interval: 1m
    input_series:
      - { series: 'kafka_queue_records_total{queue="billing", instance="a"}', values: _x40 7x8 8+1x30 }
      - { series: 'kafka_queue_waiting{queue="billing", reason="slot"}', values: _x40 9x40 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []

  - name: a dead service pages beside a living one with the same queue id
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="listener-0", job="shop"}', values: 4x10 stale }
      - { series: 'kafka_queue_partitions{queue="listener-0", job="mail"}', values: 4x80 }
    promql_expr_test:
      - expr: &byJob group by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QueueWithoutConsumer", job="shop"}', value: 1 }

  - name: services of one job differ in their namespace
    interval: 1m
    input_series:
      - { series: 'kafka_queue_partitions{queue="listener-0", job="pods", namespace="shop"}', values: 4x10 stale }
      - { series: 'kafka_queue_partitions{queue="listener-0", job="pods", namespace="mail"}', values: 4x80 }
    promql_expr_test:
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QueueWithoutConsumer"}', value: 1 }

  - name: the trouble and the traffic of a neighbour silence no alert
    interval: 1m
    input_series:
      - { series: 'kafka_queue_findings{queue="listener-0", job="neighbour", kind="broker"}', values: 1x30 }
      - { series: 'kafka_queue_records_total{queue="listener-0", job="neighbour"}', values: 0+100x30 }
      - { series: 'kafka_queue_latest_records{queue="listener-0", job="neighbour", outcome="processed"}', values: 9000x30 }
      - { series: 'kafka_queue_circuits_paused{queue="listener-0", job="a"}', values: 1x30 }
      - { series: 'kafka_queue_lag{queue="listener-0", job="a"}', values: 5x30 }
      - { series: 'kafka_queue_findings{queue="listener-0", job="b", kind="commits_failing"}', values: 1x30 }
      - { series: 'kafka_queue_dlq_publish_failures_total{queue="listener-0", job="c"}', values: 0+2x30 }
      - { series: 'kafka_queue_latest_records{queue="listener-0", job="d", outcome="failed"}', values: 20x30 }
      - { series: 'kafka_queue_outbox_oldest_age_seconds{job="e"}', values: 900x30 }
      - { series: 'kafka_queue_stuck_seconds{queue="listener-0", job="f"}', values: 900x30 }
      - { series: 'kafka_queue_waiting{queue="listener-0", job="g", reason="slot"}', values: 9x30 }
      - { series: 'kafka_queue_records_total{queue="listener-0", job="g"}', values: 7x30 }
      - { series: 'kafka_queue_ledger_fill{queue="listener-0", job="h"}', values: 1x30 }
      - { series: 'kafka_queue_findings{queue="listener-0", job="i", kind="clock_skew"}', values: 1x30 }
      - { series: 'kafka_queue_findings{queue="listener-0", job="j", kind="broker"}', values: 1x30 }
    promql_expr_test:
      - expr: *byJob
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QueueBrokerUnreachable", job="neighbour"}', value: 1 }
          - { labels: '{alertname="QueuePaused", job="a"}', value: 1 }
          - { labels: '{alertname="QueueCommitsFail", job="b"}', value: 1 }
          - { labels: '{alertname="QueueDeadLettersNotWritten", job="c"}', value: 1 }
          - { labels: '{alertname="QueueRecordsFail", job="d"}', value: 1 }
          - { labels: '{alertname="QueueOutboxBehind", job="e"}', value: 1 }
          - { labels: '{alertname="QueueStuck", job="f"}', value: 1 }
          - { labels: '{alertname="QueueStandsStill", job="g"}', value: 1 }
          - { labels: '{alertname="QueueWindowNearlyFull", job="h"}', value: 1 }
          - { labels: '{alertname="QueueFinding", job="i"}', value: 1 }
          - { labels: '{alertname="QueueBrokerUnreachable", job="j"}', value: 1 }

  - name: a letter that is about to expire opens one ticket, at once
    interval: 1m
    input_series:
      - { series: 'kafka_queue_findings{queue="billing", kind="letters_expiring", instance="a"}', values: 0x9 1x70 }
      - { series: 'kafka_queue_findings{queue="billing", kind="letters_expiring", instance="b"}', values: 0x9 1x70 }
      - { series: 'kafka_queue_findings{queue="ratings", kind="letters_expiring", instance="a"}', values: 0x80 }
    promql_expr_test:
      - expr: &expiring count by (alertname, queue, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: &expiring_ticket
          - { labels: '{alertname="QueueDeadLettersExpiring", queue="billing", severity="ticket"}', value: 1 }
      - expr: *expiring
        eval_time: 60m
        exp_samples: *expiring_ticket

  # DashboardTests checks that grafana.json has this query.
  - name: the dashboard shows the records that a recoverer takes
    interval: 1m
    input_series:
      - { series: 'kafka_queue_recovered_total{queue="listener-0", job="shop"}', values: 0+60x10 }
    promql_expr_test:
      - expr: sum by (job, queue) (rate(kafka_queue_recovered_total{job=~".*", queue=~".*"}[5m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{job="shop", queue="listener-0"}', value: 1 }

  - name: a new Prometheus does not page for the old counts of an old process
    interval: 1m
    input_series:
      - { series: 'kafka_queue_retention_lost_total{queue="billing", instance="a"}', values: 50x80 }
      - { series: 'process_uptime_seconds{instance="a"}', values: 900000+60x80 }
    promql_expr_test:
      - expr: *pages
        eval_time: 80m
        exp_samples: []
