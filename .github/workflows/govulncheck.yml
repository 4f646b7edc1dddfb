# SPDX-License-Identifier: Apache-2.0
#
# Runs weekly, because new advisories also affect code that has not changed.
name: govulncheck

on:
  schedule:
    - cron: '17 5 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go run -C release golang.org/x/vuln/cmd/govulncheck -C .. ./... # at the version in release/go.mod
