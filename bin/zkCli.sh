#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the shell.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit
exec "$PADDOCK" cli "$@"
