# SPDX-License-Identifier: Apache-2.0
#
# Publishes a version tag. docs/internals/releasing.md lists the repository settings that this needs.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container: # as in ci.yml
      image: golang:1.26-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # earlier releases are built from the history
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - run: .ci/run

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag matches the version
        run: |
          grep -Fx "appVersion: ${GITHUB_REF_NAME#v}" deploy/helm/paddock/Chart.yaml
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
          check-latest: true
          cache: false # a release must not depend on what other runs have stored
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: go run -C release . -require-site
      - run: go run -C release ./preview "$RUNNER_TEMP/site"
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
      - uses: actions/upload-pages-artifact@v5
        with:
          path: ${{ runner.temp }}/site
          retention-days: 7 # time to correct a setting and rerun the site job

  registry:
    needs: [gate, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: micromamba create -y -q -p "$RUNNER_TEMP/tools" --override-channels -c conda-forge crane=0.21 kubernetes-helm=4
      - run: PATH=$RUNNER_TEMP/tools/bin:$PATH release/publish.sh dist
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}

  packages:
    needs: registry
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "paddock ${GITHUB_REF_NAME#v}" --notes "$NOTES"
        env:
          GH_TOKEN: ${{ github.token }}
          NOTES: Read the [changelog](${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md) before you upgrade.

  site:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v5
