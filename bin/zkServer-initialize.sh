#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Creates the data directories of a new server.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit

usage() {
	printf 'usage: %s <parameters>\n  Optional parameters:\n' "$0"
	printf '     %-53s %s\n' -h "Display this message" --help "Display this message" \
		"--configfile=$ZOOCFG" "ZooKeeper config file" \
		"--myid=#" "Set the myid to be used, if any (1-255)" \
		--force "Force creation of the data/txnlog dirs"
	exit 1
}

flags=()
while (($#)); do
	case $1 in
	--configfile | --myid)
		set -- "$1=${2-}" "${@:3}"
		continue
		;;
	--configfile=?*) ZOOCFG=${1#*=} ;;
	--myid=?* | --force | --dry-run) flags+=("$1") ;;
	-h | --help) usage ;;
	?*) echo "Unknown option: $1" && usage ;;
	esac
	shift
done
exec "$PADDOCK" server initialize "${flags[@]}" "$ZOOCFG"
