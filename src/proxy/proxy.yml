spring.kafka.bootstrap-servers: ${KAFKA_BOOTSTRAP_SERVERS:localhost:9092}

kafka-queue:
  listeners:
    billing:
      group: billing
      push:
        topics: trips
        url: http://localhost:9001/trips
