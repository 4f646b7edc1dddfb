# SPDX-License-Identifier: Apache-2.0
#
# Publishes a version tag. docs/internals/releasing.md lists the repository settings that this needs.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-rc.[0-9]+']

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container: # as in ci.yml
      image: golang:1.27-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the previous release is built from the history
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - uses: ./.github/actions/toolchains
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
          go-version: 1.27.x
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

  registry: # has the registry's password, so it runs only GitHub's own actions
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
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - name: Build crane and Helm, from sources that Go's checksum database verifies
        run: |
          go install github.com/google/go-containerregistry/cmd/crane@v0.21.9
          go install helm.sh/helm/v4/cmd/helm@v4.3.3
      - run: PATH=$(go env GOPATH)/bin:$PATH release/publish.sh dist
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
      - uses: actions/upload-artifact@v6
        with:
          name: digests
          path: dist/IMAGE_DIGESTS

  attest:
    needs: registry
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
      - uses: actions/download-artifact@v7
        with:
          name: digests
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: IMAGE_DIGESTS

  packages:
    needs: attest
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
      - run: |
          flags=(--verify-tag --title "paddock ${GITHUB_REF_NAME#v}" --notes "$NOTES")
          if [[ $GITHUB_REF_NAME == *-rc.* ]]; then flags+=(--prerelease --latest=false); fi
          gh release create "$GITHUB_REF_NAME" dist/* "${flags[@]}"
        env:
          GH_TOKEN: ${{ github.token }}
          NOTES: Read the [changelog](${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md) before you upgrade.

  site:
    needs: packages
    if: ${{ !contains(github.ref_name, '-rc.') }} # the site stays at the last final release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v5
