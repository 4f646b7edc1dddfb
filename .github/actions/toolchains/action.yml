# SPDX-License-Identifier: Apache-2.0
name: Toolchains
description: Installs the toolchains of CONTRIBUTING.md, except Go, in a Debian container.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - name: Install Java, Node.js and Python
      shell: bash
      run: |
        micromamba create -y -q -p /opt/toolchains -c conda-forge openjdk=25 nodejs=26 python=3.15
        for program in java javac keytool node npm python3; do
          ln -sf "/opt/toolchains/bin/$program" /usr/local/bin
        done
    - name: Install GCC, with Debian's headers and libraries
      shell: bash
      run: |
        micromamba create -y -q -p /opt/gcc -c conda-forge gcc=16
        printf '#!/bin/sh\nexec /opt/gcc/bin/gcc --sysroot=/ "$@"\n' >/usr/local/bin/gcc
        chmod +x /usr/local/bin/gcc
        ln -sf gcc /usr/local/bin/cc
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
    - uses: actions-rust-lang/setup-rust-toolchain@v1
      with:
        toolchain: '1.100'
        cache: false
