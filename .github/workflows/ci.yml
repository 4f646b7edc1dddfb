# SPDX-License-Identifier: Apache-2.0
#
# One job for each group of stages but quick, which the gate includes. .ci/run says what the groups are, and installs what they need.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stages:
    name: ${{ matrix.group }}
    strategy:
      fail-fast: false
      matrix:
        group: [gate, long, external]
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      # The stages need Debian, and root with the right to make namespaces and mounts. The engines that they start
      # keep their layers in /tmp, which therefore cannot be an overlay.
      image: golang:1.27-bookworm
      options: --privileged --init --volume /tmp
    env:
      # A failure in a pull request should be that change's.
      PADDOCK_SEEDS: ${{ (matrix.group == 'gate' || github.event_name == 'pull_request') && 'fixed' || 'fresh' }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the previous release is built from the history
          persist-credentials: false
      - name: Let git read the checkout of the runner's user
        run: git config --global --add safe.directory '*'
      - uses: ./.github/actions/toolchains
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/go-build
            /go/pkg/mod
          # A saved cache never changes, so each commit saves its own, and starts from the newest one.
          key: go-${{ matrix.group }}-${{ github.sha }}
          restore-keys: go-${{ matrix.group }}-
      - run: .ci/run "$GROUP"
        env:
          GROUP: ${{ matrix.group }}

  newest-go:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          check-latest: true
      - run: go test ./...

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go test ./...
