# The stages of .ci/full, side by side. A release waits for them, too.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

env:
  TZ: UTC

jobs:
  full:
    name: ${{ matrix.run }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        run:
          - .ci/run
          - .ci/full checks
          - .ci/full variants
          - .ci/full clients
          - .ci/full seeds
          - .ci/full long-models
          - .ci/full long-lincheck
          - .ci/full long-brokers
          - .ci/full consumer-protocol
          - .ci/full oldest-broker
          - .ci/full soak
          - .ci/full mutations
          - .ci/full boot-3.4
          - .ci/full boot-3.5
          - .ci/full boot-4.0
          - .ci/full boot-4.1
          - .ci/full quick-start
          - .ci/full races
          - .ci/full benchmarks
          - BROKER=3.9.2 .ci/full oldest-broker
          - BROKER=4.0.2 .ci/full oldest-broker
          - BROKER=4.1.2 .ci/full oldest-broker
          - BROKER=4.2.2 .ci/full oldest-broker
          - BROKER=4.3.2 .ci/full oldest-broker
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          persist-credentials: false
          # The test of rolling upgrades builds the releases
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - run: ${{ matrix.run }}
      - name: Keep test reports
        if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: surefire-reports-${{ strategy.job-index }}
          path: |
            **/target/surefire-reports/
            **/target/mutations/
            **/target/soak/*/*.txt
            **/target/soak/*/*.log
            **/target/soak/*/*/broker.log
            **/target/soak/*/*.svg
          retention-days: 7
