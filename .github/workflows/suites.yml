# The suites of `make test-all` that .ci/run omits or shortens, the soak test and the fuzzers. Each has a machine of its own, because their
# downloads do not fit on one disk together.
name: Suites

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions: {}

jobs:
  suite:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      max-parallel: 8 # Leaves runners for pull requests.
      matrix:
        target:
          - lint
          - test
          - test-up
          - test-serve
          - test-kubernetes
          - test-browser
          - test-combinations
          - test-streams
          - test-clients
          - test-differential
          - test-oracles
          - test-kill
          - test-openapi
          - test-sources
          - test-gateway
          - test-dynamo
          - test-dynamo-vllm
          - test-generations
          - test-monitoring-go
          - test-traces
          - test-trainers
          - test-engine-rules
          - test-engines
          - test-packages
          - test-demo
          - test-standalone
          - test-gcc
          - test-threads
          - test-upgrade
          - test-sim
          - test-versions
          - test-cluster
          - test-cluster-ipv6
          - test-cluster-users
          - test-cluster-upgrade
          - test-cluster-weights
          - test-multinode
          - test-kubernetes-lws
          - test-arm64
          - soak
          - fuzz
    permissions:
      contents: read
    uses: ./.github/workflows/debian.yml
    with:
      command: SANITIZE=1 make ${{ matrix.target }}
      privileged: true
