#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Prints the sizes of the subtrees in a snapshot.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit
exec "$PADDOCK" toolkit summary "$@"
