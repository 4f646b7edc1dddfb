#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Starts, stops or asks the server of a configuration file.

# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh" || exit

case ${2-} in
*/*) ZOOCFG=$2 ;;
?*) ZOOCFG=$ZOOCFGDIR/$2 ;;
esac

# paddock has no JMX. The lines stay, because callers skip them by their number or text.
banner() {
	if [[ ${JMXDISABLE:-false} != false ]]; then
		echo "JMX disabled by user request"
	else
		echo "ZooKeeper JMX enabled by default"
		[[ -z ${JMXPORT-} ]] || printf 'ZooKeeper remote JMX %s set to %s\n' Port "$JMXPORT" \
			authenticate "${JMXAUTH:-false}" ssl "${JMXSSL:-false}" log4j "${JMXLOG4J:-true}" ${JMXHOSTNAME:+Hostname "$JMXHOSTNAME"}
	fi
	echo "Using config: $ZOOCFG"
} >&2

# These come first, so that the caller's options win.
: "${ZOO_LOG_FILE:=zookeeper-${USER-}-server-$HOSTNAME.log}"
SERVER_JVMFLAGS="\"-Dzookeeper.log.dir=${ZOO_LOG_DIR:-.}\" \"-Dzookeeper.log.file=$ZOO_LOG_FILE\" ${SERVER_JVMFLAGS-}"
# The server warns that these have no effect.
SERVER_JVMFLAGS+=${JMXPORT:+ -Dcom.sun.management.jmxremote.port=$JMXPORT}${ZK_SERVER_HEAP:+ -Xmx${ZK_SERVER_HEAP}m}

banner
case ${1-} in
start | stop | status | print-cmd | version) exec "$PADDOCK" server "$1" "$ZOOCFG" ;;
start-foreground)
	[[ -n ${ZOO_NOEXEC-} ]] || exec "$PADDOCK" server "$1" "$ZOOCFG"
	"$PADDOCK" server "$1" "$ZOOCFG"
	;;
restart)
	banner # Apache's script prints it again for the stop and for the start
	banner
	exec "$PADDOCK" server restart "$ZOOCFG"
	;;
*) echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}" >&2 ;;
esac
