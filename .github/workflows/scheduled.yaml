# The suites of make test-all that .ci/run leaves out, with chaos and fuzzing. Each has a machine to itself.
name: scheduled
on:
  schedule:
  - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  suite:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target:
        - chaos
        - fuzz
        - test-chaos
        - test-charts
        - test-e2e
        - test-gitops
        - test-knative
        - test-mistakes
        - test-network-policies
        - test-nodes
        - test-oldest
        - test-pulumi
        - test-race
        - test-scale
        - test-sim # and test-differential
        - test-upgrade
        - test-vm
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      TARGET: ${{ matrix.target }}
      # chaos tries other faults each night. test-chaos keeps its seed, because other rounds may miss a removed rule.
      SEED: ${{ matrix.target == 'chaos' && github.run_number || 1 }}
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {fetch-depth: 0} # test-upgrade and test-pulumi build an earlier commit
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: {node-version: 26}
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/etcdroll # the programs of the nodes
        key: etcdroll-${{ runner.os }}-${{ matrix.target }}-${{ hashFiles('test/nodes/binaries/**', 'test/*/build/**') }}
    - run: sudo env "PATH=$PATH" "HOME=$HOME" KUBERNETES=newest make "$TARGET" SEED="$SEED" WHOLE=1 # most start Kubernetes nodes
  kind: # without root, and with the official images
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - run: make demo
    - run: make kind-up kind-e2e E2E_FLAGS=-promises
