# Prometheus rules for Kafka's brokers. They need the metrics of broker-metrics.yml, and one job for each cluster.
#
# An overload raises several of them, so only the first pages.
groups:
  - name: brokers
    rules:
      # In a lock convoy, this time may rise to only 10 to 90 ms.
      - alert: BrokerFollowerFetchSlow
        expr: kafka_network_requestmetrics_localtimems{request="FetchFollower", quantile="0.75"} > 10
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Replicas wait for locks or disks on {{ $labels.instance }}
          runbook_url: &runbook https://github.com/queuestarter/queue-starter/blob/main/src/docs/operate/broker-load.md
      # The mean of all threads hides one that is saturated.
      - alert: BrokerNetworkThreadBusy
        expr: min by (job, instance, listener) (kafka_server_socket_server_metrics_io_wait_ratio) < 0.2
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: A network thread of listener {{ $labels.listener }} on {{ $labels.instance }} is saturated
          runbook_url: *runbook
      # With lowercaseOutputLabelNames, the exporter spells the label differently.
      - alert: BrokerProduceWaiting
        expr: |
          kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Produce"} > 400
          or kafka_server_delayedoperationpurgatory_purgatorysize{delayedoperation="Produce"} > 400
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: Writes wait for their replicas on {{ $labels.instance }}
          runbook_url: *runbook
      - alert: BrokerLeadersUneven
        expr: |
          kafka_server_replicamanager_leadercount
          >= on (job) group_left 1.3 * (avg by (job) (kafka_server_replicamanager_leadercount) > 0)
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: Broker {{ $labels.instance }} leads far more partitions than the others
          runbook_url: *runbook
      # Kafka corrects this every five minutes.
      - alert: BrokerLeadersNotPreferred
        expr: kafka_controller_kafkacontroller_preferredreplicaimbalancecount > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: Some partitions are not led by their preferred replica
          runbook_url: *runbook
      - alert: BrokerHandlersBusy
        expr: kafka_server_request_handler_idle_ratio < 0.3
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: The request handlers of {{ $labels.instance }} are busy
          runbook_url: *runbook
      # At 500 (queued.max.requests), the broker stops reading requests.
      - alert: BrokerRequestsQueued
        expr: kafka_network_requestchannel_requestqueuesize > 100
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: Requests arrive at {{ $labels.instance }} faster than it handles them
          runbook_url: *runbook
      # Each waiting fetch counts once for each of its partitions.
      - alert: BrokerFetchesWaiting
        expr: |
          kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Fetch"}
          > 10 * clamp_min(quantile_over_time(0.5, kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Fetch"}[1d]), 100)
          or kafka_server_delayedoperationpurgatory_purgatorysize{delayedoperation="Fetch"}
          > 10 * clamp_min(quantile_over_time(0.5, kafka_server_delayedoperationpurgatory_purgatorysize{delayedoperation="Fetch"}[1d]), 100)
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: Ten times as many fetches as usual wait on {{ $labels.instance }}
          runbook_url: *runbook
