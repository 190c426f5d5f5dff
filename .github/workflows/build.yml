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
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: All tests and checks, run: .ci/run }
          - { name: Broker in a container, run: mvn -B -ntp -q -pl sample-app -am spring-boot:test-run -Dspring-boot.run.arguments=--once }
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
          # The test of rolling upgrades builds the releases
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - name: ${{ matrix.name }}
        run: ${{ matrix.run }}
      - name: Keep test reports
        if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: surefire-reports-${{ strategy.job-index }}
          path: '**/target/surefire-reports/'
          retention-days: 7
