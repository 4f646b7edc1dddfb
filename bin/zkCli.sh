#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the shell.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit
# These defaults replace PADDOCK_SERVER and the other connection variables, which Apache's script does not read.
exec "$PADDOCK" cli -server localhost:2181 -client-configuration= "$@"
