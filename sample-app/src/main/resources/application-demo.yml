# Settings of the demos; the example service needs none of them

# The default demo compares three listeners
demo:
  rate: 20        # trips per second, Visa and Mastercard in turn
  fast: 20ms      # latency of a healthy provider
  slow: 2s        # latency of Visa while it is slow
  calm: 3s
  rush: 12s
  tick: 1s
  patience: 30s

# --orders
shop:
  time-to-cancel: 8s

# --outage
outage:
  rate: 100
  poison-every: 100
  before: 10s
  seconds: 60     # how long Visa is down
  patience: 3m    # a declined trip that has met the outage keeps its grown retry delays

# --lanes
lanes:
  rate: 200       # production trips per second
  flood: 400      # trips per second of the broken test build
  warm-up: 10s
  before: 20s
  seconds: 30     # how long the test build floods the topic
  slack: 5ms      # p99 is about 25 ms, and a tenth of that is less than random variation
  patience: 60s

spring:
  kafka:
    producer:
      value-serializer: org.springframework.kafka.support.serializer.JacksonJsonSerializer
    listener:
      immediate-stop: true
  main:
    banner-mode: off
    log-startup-info: false
    register-shutdown-hook: false   # Ctrl+C also ends the embedded broker, so a clean shutdown would have no broker
  mvc:
    problemdetails:
      enabled: true

management:
  endpoint:
    health:
      show-details: always

# The demos print to the console, so log problems only
logging:
  level:
    root: warn
    kafka: error
    org.apache.kafka: error
    state.change.logger: error
  pattern:
    console: "%clr(%5p) %m%n%wEx"

---
# --lanes activates this profile
spring:
  config:
    activate:
      on-profile: lanes

kafka-queue:
  listeners:
    billing-lanes:
      dispatch:
        max-in-flight: 64
      lanes:
        header: tenancy
        default-lane: prod   # for trips without the header
        named:
          # Test trips get few slots, a short timeout and one attempt
          test:
            values: test
            dispatch:
              max-in-flight: 4
            timeout: 500ms
            retry:
              max-attempts: 1
              give-up-after: 0s
            dlq:
              topic: "{topic}-test-dlq"

---
# --rush activates this profile
spring:
  config:
    activate:
      on-profile: rush

demo:
  rate: 1000

kafka-queue:
  listeners:
    billing-fair:
      dispatch:
        tenant-header: provider

---
# --ledger activates this profile
spring:
  config:
    activate:
      on-profile: ledger

demo:
  rate: 1000
  tick: 3s

kafka-queue:
  defaults:
    retry:
      max-interval: 2s

# The operator's page shows the failures of the bad entry
logging:
  level:
    io.queuestarter.failures: off
    org.springframework.kafka.listener: off

---
# --webhooks activates this profile
spring:
  config:
    activate:
      on-profile: webhooks

demo:
  rate: 100
  tick: 10s
  patience: 90s

kafka-queue:
  listeners:
    webhooks:
      dispatch:
        tenant-header: customer
        tenant-rate: 12000/m
      retry:
        max-interval: 2s

# The list of tenants shows the failures
logging:
  level:
    io.queuestarter.failures: off

---
# --page activates this profile
spring:
  config:
    activate:
      on-profile: page
  web:
    resources:
      static-locations: classpath:/story/

demo:
  rate: 10

kafka-queue:
  listeners:
    billing-backlog:
      dispatch:
        max-in-flight: 8
      fresh-first:
        after: 1m

# The page shows what the plain listeners discard
logging:
  level:
    org.springframework.kafka.listener: off

---
# The demos that serve the operator's page
spring:
  config:
    activate:
      on-profile: ledger | webhooks | page

# They have no login, so only this host may reach them
server:
  address: localhost

kafka-queue:
  security:
    write-roles: "*"
  dlq:
    show-payloads: always   # also keys, names of customers and messages of exceptions

management:
  endpoint:
    queues:
      access: unrestricted
    queuedlq:
      access: unrestricted
    queuejobs:
      access: unrestricted
  endpoints:
    web:
      exposure:
        include: health,metrics,prometheus,queues,queueui,queuesearch,queuedlq,queuejobs

---
# Uses a Kafka cluster instead of the embedded broker: --spring.profiles.active=kafka
spring:
  config:
    activate:
      on-profile: kafka
  main:
    register-shutdown-hook: true
  kafka:
    admin:
      fail-fast: true
      operation-timeout: 10s
      close-timeout: 5s
