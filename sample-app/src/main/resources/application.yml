kafka-queue:
  # In H2, the tables of outbox and inbox are created for you. Another database needs them in its migrations
  outbox:
    enabled: true
  listeners:
    billing-queue:
      dispatch:
        max-in-flight: 64
      # The header names the card's provider. While Visa is down, Visa trips wait and Mastercard trips are charged
      circuit-breaker:
        key-header: provider

shop:
  time-to-cancel: 30m

payment-provider:
  url: https://payments.example.com

spring:
  application:
    name: billing
  kafka:
    bootstrap-servers: ${KAFKA_BOOTSTRAP_SERVERS:localhost:9092}

management:
  endpoints:
    web:
      exposure:
        include: health,metrics,prometheus,queues
