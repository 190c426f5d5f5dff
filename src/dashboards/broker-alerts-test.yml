# Each case lists all alerts that fire within 30 minutes. Run them with: promtool test rules broker-alerts-test.yml
rule_files: [broker-alerts.yml]

tests:
  - name: values just within the limits raise nothing
    interval: 1m
    input_series:
      - { series: 'kafka_network_requestmetrics_localtimems{request="FetchFollower", quantile="0.75"}', values: 10x30 }
      - { series: 'kafka_server_socket_server_metrics_io_wait_ratio{listener="REPLICATION", networkProcessor="0"}', values: 0.2x30 }
      - { series: 'kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Produce"}', values: 400x30 }
      - { series: 'kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Fetch"}', values: 0x20 1000x10 }
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="1"}', values: 129x30 }
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="2"}', values: 71x30 }
      - { series: 'kafka_server_request_handler_idle_ratio', values: 0.3x30 }
      - { series: 'kafka_network_requestchannel_requestqueuesize', values: 100x30 }
      - { series: 'kafka_controller_kafkacontroller_preferredreplicaimbalancecount', values: 0x30 }
    promql_expr_test:
      - expr: &fired group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples: []

  - name: a mild lock convoy is seen, although the other network threads are idle
    interval: 1m
    input_series:
      - { series: 'kafka_network_requestmetrics_localtimems{request="FetchFollower", quantile="0.75"}', values: 1x10 12x20 }
      - { series: 'kafka_server_socket_server_metrics_io_wait_ratio{listener="REPLICATION", networkProcessor="0"}', values: 0.9x10 0.1x20 }
      - { series: 'kafka_server_socket_server_metrics_io_wait_ratio{listener="REPLICATION", networkProcessor="1"}', values: 0.9x30 }
      - { series: 'kafka_server_socket_server_metrics_io_wait_ratio{listener="REPLICATION", networkProcessor="2"}', values: 0.9x30 }
      - { series: 'kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Produce"}', values: 50x10 450x20 }
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="1"}', values: 130x30 }
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="2"}', values: 70x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="BrokerFollowerFetchSlow"}', value: 1 }
          - { labels: '{alertname="BrokerNetworkThreadBusy"}', value: 1 }
          - { labels: '{alertname="BrokerProduceWaiting"}', value: 1 }
          - { labels: '{alertname="BrokerLeadersUneven"}', value: 1 }

  - name: a spike and a restart raise nothing
    interval: 1m
    input_series:
      - { series: 'kafka_network_requestmetrics_localtimems{request="FetchFollower", quantile="0.75"}', values: 1x10 90x3 1x15 }
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="1"}', values: 100x10 200x6 100x12 }
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="2"}', values: 100x10 0x6 100x12 }
      - { series: 'kafka_controller_kafkacontroller_preferredreplicaimbalancecount', values: 0x10 100x6 0x12 }
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples: []

  - name: clusters of different sizes are not compared
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_leadercount{job="a", instance="1"}', values: 1000x30 }
      - { series: 'kafka_server_replicamanager_leadercount{job="b", instance="2"}', values: 10x30 }
      - { series: 'kafka_server_replicamanager_leadercount{job="empty", instance="3"}', values: 0x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples: []

  - name: a broker that is simply too busy is seen
    interval: 1m
    input_series:
      - { series: 'kafka_controller_kafkacontroller_preferredreplicaimbalancecount', values: 3x30 }
      - { series: 'kafka_server_request_handler_idle_ratio', values: 0.2x30 }
      - { series: 'kafka_network_requestchannel_requestqueuesize', values: 150x30 }
      - { series: 'kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation="Fetch"}', values: 300x20 4000x10 }
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="BrokerLeadersNotPreferred"}', value: 1 }
          - { labels: '{alertname="BrokerHandlersBusy"}', value: 1 }
          - { labels: '{alertname="BrokerRequestsQueued"}', value: 1 }
          - { labels: '{alertname="BrokerFetchesWaiting"}', value: 1 }

  - name: the exporter writes label names in lower case
    interval: 1m
    input_series:
      - { series: 'kafka_server_delayedoperationpurgatory_purgatorysize{delayedoperation="Produce"}', values: 450x30 }
      - { series: 'kafka_server_delayedoperationpurgatory_purgatorysize{delayedoperation="Fetch"}', values: 300x20 4000x10 }
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="BrokerProduceWaiting"}', value: 1 }
          - { labels: '{alertname="BrokerFetchesWaiting"}', value: 1 }
