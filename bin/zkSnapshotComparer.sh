#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Compares two snapshots.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit
exec "$PADDOCK" toolkit compare "$@"
