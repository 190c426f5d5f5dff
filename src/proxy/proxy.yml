spring.kafka.bootstrap-servers: ${KAFKA_BOOTSTRAP_SERVERS:localhost:9092}

kafka-queue:
  preset: 2027b
  listeners:
    billing:
      group: billing
      push:
        topics: trips
        url: http://localhost:9001/trips
