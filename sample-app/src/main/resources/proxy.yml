# Demo of push delivery; the proxy itself is in src/proxy. To use it with your cluster, activate the profile 'kafka' and set KAFKA_BOOTSTRAP_SERVERS
kafka-queue:
  listeners:
    billing:
      group: billing
      push:
        topics: trips
        url: http://localhost:9001/trips
    ratings:
      group: ratings
      push:
        topics: trips
        url: http://localhost:9002/trips

spring:
  application:
    name: proxy
  kafka:
    bootstrap-servers: ${KAFKA_BOOTSTRAP_SERVERS:localhost:9092}
  main:
    banner-mode: off

server:
  port: 9000

management:
  endpoints:
    web:
      exposure:
        include: health,prometheus,queues,queuesearch,queuedlq,queuejobs

logging:
  level:
    root: warn
    kafka: error
    org.apache.kafka: error
    state.change.logger: error
