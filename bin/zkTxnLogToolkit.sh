#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Prints, repairs or chops a transaction log.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit
exec "$PADDOCK" toolkit txnlog "$@"
