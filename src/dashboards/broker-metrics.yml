# For the Prometheus JMX exporter on each broker and controller: the metrics that broker-alerts.yml reads.
# If you have rules already, put these first.
rules:
  - pattern: kafka.network<type=RequestMetrics, name=LocalTimeMs, request=FetchFollower><>75thPercentile
    name: kafka_network_requestmetrics_localtimems
    labels: { request: FetchFollower, quantile: "0.75" }
  - pattern: "kafka.server<type=socket-server-metrics, listener=(.+), networkProcessor=(.+)><>io-wait-ratio:"
    name: kafka_server_socket_server_metrics_io_wait_ratio
    labels: { listener: $1, networkProcessor: $2 }
  - pattern: kafka.server<type=DelayedOperationPurgatory, name=PurgatorySize, delayedOperation=(Produce|Fetch)><>Value
    name: kafka_server_delayedoperationpurgatory_purgatorysize
    labels: { delayedOperation: $1 }
  - pattern: kafka.server<type=ReplicaManager, name=LeaderCount><>Value
    name: kafka_server_replicamanager_leadercount
  - pattern: kafka.server<type=KafkaRequestHandlerPool, name=RequestHandlerAvgIdlePercent><>OneMinuteRate
    name: kafka_server_request_handler_idle_ratio
  - pattern: kafka.network<type=RequestChannel, name=RequestQueueSize><>Value
    name: kafka_network_requestchannel_requestqueuesize
  - pattern: kafka.controller<type=KafkaController, name=PreferredReplicaImbalanceCount><>Value
    name: kafka_controller_kafkacontroller_preferredreplicaimbalancecount
