#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Removes old snapshots and logs: zkCleanup.sh [[dataLogDir] dataDir] -n COUNT [--dry-run].

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit

usage() {
	(($# == 0)) || echo "$1" >&2
	printf 'Usage:\nPurgeTxnLog dataLogDir [snapDir] -n count\n'
	printf '\t%s -- %s\n' dataLogDir "path to the txn log directory" snapDir "path to the snapshot directory" \
		count "the number of old snaps/logs you want to keep, value should be greater than or equal to 3"
	exit 1
}

args=() flags=() dirs=()
for arg; do
	if [[ $arg == --dry-run ]]; then flags=("$arg"); else args+=("$arg"); fi
done
set -- "${args[@]}"
while (($# == 3 || $# == 4)); do
	dirs+=("$1")
	shift
done
[[ $# == 2 && $1 == -n ]] || usage
[[ $2 =~ ^[-+]?[0-9]{1,9}$ ]] || usage "'$2' can not be parsed to integer."
[ "$2" -ge 3 ] || usage "count should be greater than or equal to 3"
exec "$PADDOCK" server cleanup "${flags[@]}" -n "$((10#${2#+}))" "$ZOOCFG" "${dirs[@]}"
