# shellcheck shell=bash
# Runs paddock as its image does, for write.sh and for the scripts that open the stored volumes. It follows tool/prelude.sh.
#
# The container N is the directory N, which becomes the root of a private mount namespace. So the stored files have the
# paths of the image, and /record is a mount point, as paddock requires. Its clients connect to the port 3144N.
declare -A pid

# VOLUMES lists the directories that are mount points in a container.
VOLUMES="data datalog conf record"

can_mount() { unshare --map-root-user --mount --root=/ true 2>/dev/null; }

at() { echo "127.0.0.1:3144$1"; }

# unpack FORMAT/NAME: replaces all containers with stored ones. The logs go too, so that nothing waits on an old line.
unpack() {
	rm -rf [1-9] [1-9].log
	tar -xzf "$STORED/$1.tar.gz" --no-same-owner
}

# servers N...: prints the value of ZOO_SERVERS.
servers() {
	local n
	for n; do
		printf 'server.%s=127.0.0.1:3145%s:3146%s;%s ' "$n" "$n" "$n" "$(at "$n")"
	done
}

# enter N ARGUMENTS...: replaces the shell with a paddock in the container N.
enter() {
	local n=$1 volume
	shift
	for volume in $VOLUMES proc tmp; do
		mkdir -p "$n/$volume"
	done
	touch "$n/paddock"
	export ZOO_MY_ID=$n ZOO_SERVERS=${ZOO_SERVERS:-$(servers "$n")} ZOO_4LW_COMMANDS_WHITELIST='*'
	export ZOO_TICK_TIME=500 ZOO_INIT_LIMIT=40 ZOO_SYNC_LIMIT=10
	export ZOO_CFG_EXTRA="admin.serverAddress=127.0.0.1 admin.serverPort=3147$n admin.restore.enabled=true ${ZOO_CFG_EXTRA-}"
	# shellcheck disable=SC2016 # the inner shell expands these
	TMPDIR=/tmp ROOT=$n MOUNTS=$VOLUMES exec unshare --map-root-user --mount bash -ec '
		for volume in $MOUNTS; do mount --bind "$ROOT/$volume" "$ROOT/$volume"; done
		mount --rbind /proc "$ROOT/proc"
		mount --bind "$(command -v paddock)" "$ROOT/paddock"
		exec unshare --root="$ROOT" /paddock "$@"' enter "$@"
}

# inside N ARGUMENTS...: runs a paddock in the container N, as docker exec does.
inside() { (enter "$@"); }

# up N...: starts containers. The log of each is N.log.
up() {
	local n
	for n; do
		enter "$n" container 2>"$n.log" &
		pid["$n"]=$!
	done
}

# down N...: stops containers, and fails unless all of them exit with status 0.
down() {
	local n status=0
	for n; do
		kill "${pid[$n]}"
	done
	for n; do
		wait "${pid[$n]}" || status=$?
	done
	return "$status"
}

# ready N...: waits until containers serve.
ready() {
	local n
	for n; do
		wait_for serves "$(at "$n")"
	done
}

# says N WORD PATTERN: succeeds if the answer to a four-letter word matches.
says() { grep -q -- "$3" <<<"$(word "$2" "$(at "$1")")"; }

# lineage N: prints what a member says about its lineage.
lineage() { word diag "$(at "$1")" | grep -o '"lineage":.*' | grep -oE '"(id|settled|kind)":[^,}]*' | xargs; }

# refused N: starts a container that must exit, prints its last message, and returns its status. It stops a container
# that answers instead.
refused() {
	up "$1"
	while kill -0 "${pid[$1]}" 2>/dev/null; do
		if says "$1" ruok imok 2>/dev/null; then
			down "$1"
			echo "the container runs"
			return 0
		fi
		sleep 0.01
	done
	tail -n 1 "$1.log"
	wait "${pid[$1]}"
}

# spoil N: changes the value of /app/canary in the files of a stopped container, as a bad disk or memory might. The
# two values have the same Adler-32, so only the digest of the tree tells them apart.
spoil() { LC_ALL=C sed -i 's/canary-ace/canary-baf/g' "$1"/data/version-2/snapshot.* "$1"/datalog/version-2/log.*; }
