#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Prints the znodes of Kafka's topics for `paddock cli import`. It changes nothing.
# Pass Kafka's chroot (or /), and every log directory of every broker, copied after a clean shutdown.
set -euo pipefail
shopt -s dotglob # a topic's name may begin with a dot

fail() {
	echo "$*" >&2
	exit 1
}

[[ $# -ge 2 && $1 == /* ]] || fail "usage: $0 CHROOT LOG_DIRECTORY..."
topics=${1%/}/brokers/topics
shift

declare -A ids=() counts                   # by topic
declare -A replicas leaders epochs offsets # by TOPIC-PARTITION

for dir; do
	broker=$(sed -n 's/^broker\.id=//p' "$dir/meta.properties")
	[[ $broker ]] || fail "$dir/meta.properties has no broker.id"
	[[ -e $dir/.kafka_cleanshutdown ]] ||
		echo "warning: broker $broker did not shut down cleanly, so messages that only it has may be lost" >&2

	for log in "$dir"/*/; do
		name=$(basename "$log")
		[[ $name =~ ^(.+)-([0-9]+)$ ]] || continue # such as a log that awaits deletion
		topic=${BASH_REMATCH[1]}
		partition=${BASH_REMATCH[2]}

		grep -qs '^topic_id: .' "$log/partition.metadata" ||
			fail "found no topic ID in ${log}partition.metadata: this script needs inter.broker.protocol.version 2.8 or newer"
		id=$(sed -n 's/^topic_id: //p' "$log/partition.metadata")
		[[ ${ids[$topic]:-$id} == "$id" ]] ||
			fail "$topic was recreated while a broker was down: move its old logs out of that broker's directory and its copy"
		ids[$topic]=$id
		((partition < ${counts[$topic]:-0})) || counts[$topic]=$((partition + 1))
		replicas[$name]+=" $broker"

		# The newest log has the highest leader epoch, and then the highest offset. An empty log may have neither.
		epoch=0
		[[ ! -e $log/leader-epoch-checkpoint ]] ||
			epoch=$(awk 'NR > 2 { epoch = $1 } END { print epoch + 0 }' "$log/leader-epoch-checkpoint")
		offset=$(awk -v name="$name" '$1 "-" $2 == name { print $3 }' "$dir/recovery-point-offset-checkpoint")
		best=${epochs[$name]:--1}
		if ((epoch > best || (epoch == best && offset > ${offsets[$name]:-0}))); then
			leaders[$name]=$broker
			epochs[$name]=$epoch
			offsets[$name]=$offset
		fi
	done
done
((${#ids[@]} > 0)) || fail "these directories have no logs"

for topic in "${!ids[@]}"; do
	assignment=
	for ((partition = 0; partition < ${counts[$topic]}; partition++)); do
		name=$topic-$partition
		leader=${leaders[$name]:-}
		[[ $leader ]] || fail "no directory has $name: is a broker missing?"

		# Only the newest log is in sync. The margin covers elections that left no trace in the logs.
		printf '%s=state={"version":1,"controller_epoch":1,"leader_epoch":%d,"leader":%d,"isr":[%d]}\n' \
			"$topics/$topic/partitions/$partition" $((${epochs[$name]} + 1000)) "$leader" "$leader"

		# The first replica is the preferred leader, so rotate the list to spread the load.
		read -ra brokers <<<"${replicas[$name]}"
		first=$((partition % ${#brokers[@]}))
		printf -v list '%d,' "${brokers[@]:first}" "${brokers[@]:0:first}"
		assignment+="\"$partition\":[${list%,}],"
	done
	printf '%s=%s={"version":3,"topic_id":"%s","partitions":{%s}}\n' "$topics" "$topic" "${ids[$topic]}" "${assignment%,}"
done
