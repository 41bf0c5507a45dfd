name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # before a release
permissions:
  contents: read
# Each workflow takes the newest patch of Go. The one in go.mod is only the oldest that works, and lacks later security fixes.
jobs:
  unit: # without root, as a contributor runs them
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {fetch-depth: 0}
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - run: make test
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {fetch-depth: 0}
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: {node-version: 26}
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/etcdroll # the programs of the nodes, and ShellCheck
        key: etcdroll-${{ runner.os }}-${{ hashFiles('test/nodes/binaries/**', 'test/with.sh') }}
    - run: sudo env "PATH=$PATH" "HOME=$HOME" .ci/run # it starts Kubernetes nodes
  verify:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: {node-version: 26}
    - run: make verify
  release: # as release.yaml makes it, to registries on loopback
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: {node-version: 26}
    - run: make test-release PLATFORMS='linux/amd64 linux/arm64' KREW_PLATFORMS='linux_amd64 linux_arm64 darwin_amd64 darwin_arm64 windows_amd64'
