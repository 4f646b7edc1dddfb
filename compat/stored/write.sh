#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Has a released paddock write sample files, and stores them.
# usage: write.sh PADDOCK FOLDER PART...
#
# Each part is a function write_PART below.
# PADDOCK must be built with CGO_ENABLED=0. TMPDIR must be on a disk: a standalone server records nothing about data
# on a tmpfs or an overlay.
set -euo pipefail
if [ -z "${COMPAT_NETWORK-}" ]; then # the ports are fixed
	# shellcheck disable=SC2016 # the inner shell expands it
	COMPAT_NETWORK=own exec unshare --map-root-user --net bash -c 'ip link set lo up && exec "$@"' write "$0" "$@"
fi
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
mkdir -p "$2"
out=$(cd "$2" && pwd)
work=$(mktemp -d)
mkdir "$work/bin"
cp "$1" "$work/bin/paddock"
export PATH=$work/bin:$PATH TZ=UTC
# shellcheck source=compat/tool/prelude.sh
. "$here/../tool/prelude.sh"
# shellcheck source=compat/stored/containers.sh
. "$here/containers.sh"
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
Z=$(at 1)

# store NAME PATH...: the archive keeps hidden files, empty directories and hard links, which git would not.
store() { tar --sort=name --owner=0 --group=0 --numeric-owner -czf "$out/$1.tar.gz" "${@:2}"; }

fill() {
	cli create /app one
	cli create /app/canary canary-ace
	cli create /app/queue
	cli create -s /app/queue/item- job
	cli create /app/secret hidden ip:127.0.0.1:cdrwa
}

write_standalone() {
	mkdir "$work/standalone"
	cd "$work/standalone"
	up 1
	ready 1
	fill
	inside 1 backup --from /data /backup
	inside 1 backup --from /data /chains --keep-for 168h
	cli set /app two
	inside 1 backup --from /data /backup
	inside 1 backup --from /data /chains --keep-for 168h

	# A restore leaves .paddock.restores and .paddock.kept.
	cli set /app mistake
	inside 1 restore --from /backup --admin 127.0.0.1:31471
	ready 1
	cli create /after-restore

	# A run begins a new chain when the last is older than a seventh of --keep-for. It keeps the old chain until the
	# new one is older than --keep-for.
	sleep 2
	cli set /app three
	inside 1 backup --from /data /chains --keep-for 7s --newest
	cli set /app four
	inside 1 backup --from /data /chains --keep-for 168h
	down 1

	# Without a volume at /record, the record goes beside zoo.cfg.
	VOLUMES="data datalog conf" up 1
	ready 1
	cli export /app "$out/standalone.json"
	down 1
	store backup -C 1 backup
	store chains -C 1 chains
	store standalone 1/{conf,data,datalog,record}
}

write_members() {
	mkdir "$work/members"
	cd "$work/members"
	export ZOO_CFG_EXTRA=admin.control.enabled=true
	ZOO_SERVERS=$(servers 1 2 3 4)
	export ZOO_SERVERS
	up 1 2 3 4
	ready 1 2 3 4
	fill
	inside 1 backup --from /data /backup
	for n in 1 2 3 4; do
		wait_for test -e "$n/record/founded"
	done
	down 1 2 3 4

	# A recovery from the loss of all data leaves .paddock.before-recover.*, and a lineage with an origin.
	rm -r {1,2,3,4}/{data,datalog}
	up 1 2 3 4
	wait_for says 1 ruok imok
	inside 1 container recover --from /backup
	ready 1 2 3 4

	# A reconfig leaves .paddock.members. The list still has server 4, so myid gets its sentence.
	wait_for paddock admin keep-members 1,2,3 --admin 127.0.0.1:31471,127.0.0.1:31472,127.0.0.1:31473,127.0.0.1:31474
	for n in 1 2 3; do
		wait_for grep -F '[1 2 3] []' "$n/data/myid"
	done
	down 4
	wait_for cli set /app two

	# A member whose tree differs copies the leader's. That leaves .paddock.digest and .paddock.kept.
	down 3
	spoil 3
	wait_for cli set /app three
	up 3
	wait_for grep -x '{"epoch":[0-9]*,"zxid":[^,]*,"copied":true}' 3/data/version-2/.paddock.digest
	ready 1 2 3
	cli set /app four
	cli export /app "$out/members.json"
	down 3 2 1
	store members {1,2,3}/{conf,data,datalog,record}
}

# A restore makes a plain backup the chain 000000 beside a folder. The last run finds the server stopped.
write_top_chain() {
	mkdir "$work/top"
	cd "$work/top"
	serve one --port "${Z#*:}" --data-dir data
	wait_for serves
	fill
	paddock backup --from data backup
	stop one
	rm -r data
	paddock restore --from backup --to data
	serve one --port "${Z#*:}" --data-dir data
	wait_for serves
	cli set /app two
	paddock backup --from data backup
	stop one
	sleep 1
	paddock backup --from data backup
	store top backup data
}

# The backup ends at the snapshot of an offline restore. again is a second restore of the same data.
write_restore_mark() {
	mkdir "$work/mark"
	cd "$work/mark"
	serve one --port "${Z#*:}" --data-dir original
	wait_for serves
	fill
	stop one
	paddock restore --from original --to data
	paddock backup --from data backup
	sleep 1
	paddock restore --from original --to again
	store mark --format=pax backup data again # the mark has a file's time in ms
}

# A repair leaves .paddock.repaired, and here a gap between two logs.
write_ended_sessions() {
	mkdir "$work/ended"
	cd "$work/ended"
	serve one --port "${Z#*:}" --data-dir data --set admin.serverPort=31471 --set admin.control.enabled=true \
		--set tickTime=100
	wait_for serves
	cli create -e /client
	exec 8> >(cli)
	echo 'create -e /operator' >&8
	wait_for cli stat /operator
	paddock admin end-session "$(cli stat /operator | sed -n 's/^ephemeralOwner = //p')" --admin 127.0.0.1:31471
	exec 8>&-
	(echo 'create -e /expiry' && sleep 3) | timeout --signal=KILL 1 paddock cli -server "$Z" || true
	sleep 3
	stop one
	store ended data/version-2
}

# The shell never closes with xid 0, so these are the frames of a connect, an ephemeral create of /zero and that close.
write_closed_with_xid_0() {
	mkdir "$work/closed"
	cd "$work/closed"
	serve one --port "${Z#*:}" --data-dir data
	wait_for serves
	exec 8<>"/dev/tcp/${Z%:*}/${Z#*:}"
	printf '0000002C%024d00007530%016d00000010%032d' 0 0 0 | basenc -d --base16 >&8
	basenc -d --base16 >&8 <<-END
		00000034000000010000000100000005$(printf /zero | basenc --base16)00000000
		000000010000001F00000005$(printf world | basenc --base16)00000006$(printf anyone | basenc --base16)00000001
		0000000800000000FFFFFFF5
	END
	cat <&8 >/dev/null
	stop one
	store closed data/version-2
}

# A copy sets its final ACLs last, so the tree just before the first of them is what a killed copy leaves.
write_interim_acl() {
	mkdir "$work/interim"
	cd "$work/interim"
	serve one --port "${Z#*:}" --data-dir whole
	wait_for serves
	cli <<-END
		create /source data ip:127.0.0.1:ra
		addauth digest ops:secret
		setAcl /source ip:127.0.0.1:cra
		create /source/child data ip:127.0.0.1:ra
		setAcl /source ip:127.0.0.1:ra
		cp /source /copy
	END
	stop one
	local zxid
	zxid=$(paddock history /copy --from whole | grep op=setACL | grep -o 'zxid=0x[0-9a-f]*' | head -n 1)
	paddock restore --from whole --at "${zxid#*=}^" --to data
	store interim data/version-2
}

write_repaired() {
	mkdir "$work/repaired"
	cd "$work/repaired"
	serve one --port "${Z#*:}" --data-dir data
	wait_for serves
	fill
	stop one
	serve one --port "${Z#*:}" --data-dir data
	wait_for serves
	cli set /app two
	find data/version-2 -name 'log.*' ! -name log.1 -delete
	wait_for grep 'data files repaired' one.log
	cli create /app/after-repair
	cli export /app "$out/repaired.json"
	stop one
	store repaired data
}

# Each start leaves .paddock.started in both directories. stale is the log directory as of the start before the last.
write_started() {
	mkdir "$work/started"
	cd "$work/started"
	printf '%s\n' dataDir=./data dataLogDir=./log "clientPort=${Z#*:}" admin.enableServer=false >zoo.cfg
	serve one zoo.cfg
	wait_for serves
	fill
	stop one
	cp -a log stale
	serve one zoo.cfg
	wait_for serves
	cli set /app two
	cli export /app "$out/started.json"
	stop one
	store started data log stale
}

# A start without the logs of a fuzzy snapshot marks its own snapshot as incomplete. disk has those logs.
write_incomplete() {
	mkdir "$work/incomplete"
	cd "$work/incomplete"
	printf '%s\n' dataDir=./data dataLogDir=./log "clientPort=${Z#*:}" admin.enableServer=false >zoo.cfg
	serve one zoo.cfg
	wait_for serves
	fill
	stop one
	serve one zoo.cfg
	wait_for serves
	cli export /app "$out/incomplete.json"
	stop one
	mv data/version-2/snapshot.f data/version-2/snapshot.3 # an earlier name makes it fuzzy
	mv log disk
	mkdir -p log/version-2
	serve one zoo.cfg
	wait_for serves
	stop one
	store incomplete data disk
}

# A start leaves .paddock.subtrees, and a backup has its entries in the manifest. Only acl.subtrees closes /shop/total.
write_subtrees() {
	mkdir "$work/subtrees"
	cd "$work/subtrees"
	serve one --port "${Z#*:}" --data-dir data --set 'acl.subtrees=/shop,/teams/*'
	wait_for serves
	printf '%s\n' "create /shop one auth::cdrwa" "create /shop/total 42" | cli -auth digest:ann:secret -stop-on-error
	paddock backup --from data backup
	stop one
	store subtrees data backup
}

# static N VOTER...: starts the member N of a static ensemble.
static() {
	local n=$1 voter
	shift
	mkdir -p "$n"
	echo "$n" >"$n/myid"
	{
		printf '%s\n' "dataDir=./$n" tickTime=500 initLimit=20 syncLimit=10 standaloneEnabled=false
		printf '%s\n' admin.enableServer=false '4lw.commands.whitelist=*'
		for voter; do servers "$voter" | xargs; done
	} >"zoo$n.cfg"
	serve "$n" "zoo$n.cfg"
}

# Member 1 continues alone. Member 2 returns and is fenced, and member 3 never responds.
write_recovered() {
	mkdir "$work/recovered"
	cd "$work/recovered"
	for n in 1 2 3; do static "$n" 1 2 3; done
	ready 1 2 3
	fill
	for n in 1 2 3; do stop "$n"; done
	sed -i '/^server\.[23]=/d' zoo1.cfg
	paddock server recover zoo1.cfg --gone 2,3
	serve 1 zoo1.cfg
	ready 1
	cli set /app two
	serve 2 zoo2.cfg
	wait_for grep replaced_by 2/version-2/.paddock.lineage
	cli export /app "$out/recovered.json"
	stop 2
	stop 1
	store recovered 1 2 3 zoo{1,2,3}.cfg
}

# Two voters record that their leader had no oracle.
write_pair() {
	mkdir "$work/pair"
	cd "$work/pair"
	for n in 1 2; do static "$n" 1 2; done
	ready 1 2
	fill
	cli export /app "$out/pair.json"
	for n in 1 2; do stop "$n"; done
	store pair 1 2 zoo{1,2}.cfg
}

# The console's write log names a login that the server does not see.
write_console_log() {
	mkdir "$work/console"
	cd "$work/console"
	serve one --port "${Z#*:}" --data-dir data
	wait_for serves
	cli create /app one
	paddock console --server "$Z" --listen 127.0.0.1:31461 --write-log writes.log >address &
	pid[console]=$!
	wait_for test -s address
	word $'PUT /znodes/v1/app HTTP/1.0\r\nX-ZooKeeper-Auth: digest:bob:b\r\nContent-Length: 3\r\n\r\ntwo' 127.0.0.1:31461
	stop console
	stop one
	store console data/version-2 writes.log
}

# Member 3 learns from the proposals who wrote through member 1, whose audit log counts the repeats of a multi.
write_writers() {
	mkdir "$work/writers"
	cd "$work/writers"
	SERVER_JVMFLAGS="-Dzookeeper.audit.enable=true -Dzookeeper.auditlog.file=audit.log" static 1 1 2 3
	static 2 1 2 3
	static 3 1 2 3
	ready 1 2 3
	cli create /app
	printf 'set /app %s\n' {1..11} | cli -auth digest:ann:secret multi -i
	wait_for grep digest:ann 3/.paddock.clients
	Z=$(at 3) cli sync /
	for n in 1 2 3; do stop "$n"; done
	store writers 3/version-2 3/.paddock.clients audit.log
}

write_export_counter() {
	cd "$work"
	serve one --port "${Z#*:}" --data-dir counter
	wait_for serves
	fill
	cli create -s /app/queue/item- next
	cli delete /app/queue/item-0000000000
	cli export /app "$out/counter.json"
	stop one
}

# Only acl.subtrees closes the canaries. The console's export leaves out the znode that it may not read.
write_export_fields() {
	cd "$work"
	serve one --port "${Z#*:}" --data-dir fields --set acl.subtrees=/app --set 4lw.commands.whitelist=conf
	wait_for serves
	printf '%s\n' "create /app one auth::cdrwa" "create /app/canary ace" "create /open one" \
		"create /open/secret hidden ip:10.0.0.1:r" | cli -auth digest:ann:secret -stop-on-error
	cli -auth digest:ann:secret export /app "$out/listed.json"
	cli -auth digest:ann:secret export /app/canary "$out/listed-ancestor.json"
	paddock console --server "$Z" --listen 127.0.0.1:31461 >address &
	pid[console]=$!
	wait_for test -s address
	word $'GET /api/v1/export?path=/open&skipUnreadable=true HTTP/1.0\r\n\r\n' 127.0.0.1:31461 |
		sed '1,/^\r$/d' >"$out/partial.json"
	stop console
	stop one
}

# Without a zoo.cfg and the server's record, the files do not tell whether /app is listed.
write_export_list_unknown() {
	cd "$work"
	serve one --port "${Z#*:}" --data-dir unknown
	wait_for serves
	printf '%s\n' "create /app one auth::cdrwa" "create /app/canary ace" | cli -auth digest:ann:secret -stop-on-error
	stop one
	rm unknown/version-2/.paddock.subtrees
	paddock export --from unknown /app >"$out/list-unknown.json"
}

# Both formats record the patterns.
write_export_exclude() {
	cd "$work"
	serve one --port "${Z#*:}" --data-dir exclude
	wait_for serves
	printf '%s\n' "create /shop top" "create -p /shop/db/host db1" "create /shop/db/password hidden" \
		"create /shop/secrets hidden" | cli -stop-on-error
	cli export --no-counters --exclude secrets --exclude '**/password' /shop "$out/exclude.json"
	cli export --no-counters --exclude secrets --exclude '**/password' /shop --dir directory
	store directory directory
	stop one
}

for part in "${@:3}"; do
	"write_$part"
done
chmod 644 "$out"/*
