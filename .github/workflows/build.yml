name: Build

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  TZ: UTC

jobs:
  build:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: JDK 17, java: 17, run: mvn -B -ntp verify }
          - { name: JDK 21, java: 21, run: mvn -B -ntp verify }
          - { name: JDK 25, java: 25, run: mvn -B -ntp verify }
          - { name: Slow tests, java: 17, run: mvn -B -ntp -Pslow verify }
          - { name: Slow tests on JDK 25, java: 25, run: mvn -B -ntp -Pslow verify }
          - { name: Spring Boot 4.1, java: 17, run: mvn -B -ntp -Pboot-4.1 verify }
          - { name: Spring Boot 3.5, java: 17, run: mvn -B -ntp -Pboot-3.5 -pl queue-starter-boot3 -am verify }
          - { name: Scripts of the page, java: 17, run: cd src/page && npm ci && npm run check }
          - { name: Alert rules, java: 17, run: sudo apt-get install -y prometheus && promtool test rules src/dashboards/alerts-test.yml }
          - { name: Quick start, java: 17, run: .ci/quick-start 3.5.16 4.1.3 4.2.0 }
          - { name: Broker in a container, java: 17, run: mvn -B -ntp -q -pl sample-app -am spring-boot:test-run -Dspring-boot.run.arguments=--once }
          - { name: Broker 3.7, java: 17, run: mvn -B -ntp -Dbroker=3.7.2 verify }
          - { name: Broker 3.9, java: 17, run: mvn -B -ntp -Dbroker=3.9.2 verify }
          - { name: Broker 4.0, java: 17, run: mvn -B -ntp -Dbroker=4.0.2 verify }
          - { name: Broker 4.1, java: 17, run: mvn -B -ntp -Dbroker=4.1.2 verify }
          - { name: Broker 4.2, java: 17, run: mvn -B -ntp -Dbroker=4.2.2 verify }
          - { name: Broker 4.3, java: 17, run: mvn -B -ntp -Dbroker=4.3.2 verify }
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
          # The test of rolling upgrades builds the last release
          fetch-depth: 0
      - uses: actions/setup-java@c5195efecf7bdfc987ee8bae7a71cb8b11521c00 # v4.7.1
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - name: ${{ matrix.name }}
        run: ${{ matrix.run }}
      - name: Keep test reports
        if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: surefire-reports-${{ strategy.job-index }}
          path: '**/target/surefire-reports/'
          retention-days: 7
