#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The other scripts source this one to find the program and its configuration. It removes
# "--config DIR" from their arguments. docs/reference/scripts.md lists the variables.

ZOOBINDIR=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
ZOOKEEPER_PREFIX=$ZOOBINDIR/..

if [[ ${1-} == --config && $# -ge 2 ]]; then
	ZOOCFGDIR=$2
	shift 2
elif [[ -z ${ZOOCFGDIR-} ]]; then
	for ZOOCFGDIR in "$ZOOKEEPER_PREFIX"/{conf,etc/zookeeper} /etc/zookeeper; do
		[[ -d $ZOOCFGDIR ]] && break
	done
	if [[ ! -e $ZOOCFGDIR/zoo.cfg && -e $ZOOCFGDIR/conf/zoo.cfg ]]; then ZOOCFGDIR+=/conf; fi # Debian's layout
fi

# shellcheck source=/dev/null
if [[ -f $ZOOCFGDIR/zookeeper-env.sh ]]; then . "$ZOOCFGDIR/zookeeper-env.sh"; fi
[[ ${ZOOCFG-} == /* ]] || ZOOCFG=$ZOOCFGDIR/${ZOOCFG:-zoo.cfg}
# shellcheck source=/dev/null
if [[ -f $ZOOCFGDIR/java.env ]]; then . "$ZOOCFGDIR/java.env"; fi

# An unpacked archive has its logs beside bin. The directories of a package are not writable.
if [[ $ZOOBINDIR != /usr/share/* && $ZOOBINDIR != /usr/bin ]]; then : "${ZOO_LOG_DIR:=$ZOOKEEPER_PREFIX/logs}"; fi

# The two files need not export what they set, and the server must not apply them again.
export JAVA_OPTS KAFKA_OPTS JVMFLAGS SERVER_JVMFLAGS CLIENT_JVMFLAGS ZOOPIDFILE ZOO_LOG_DIR ZOO_DATADIR_AUTOCREATE_DISABLE
export PADDOCK_SOURCED_DIR=$ZOOCFGDIR

if [[ -z ${PADDOCK-} ]] && ! PADDOCK=$(PATH=$ZOOBINDIR:$ZOOKEEPER_PREFIX:$PATH type -P paddock); then
	echo "Error: PADDOCK is not set and paddock could not be found in $ZOOBINDIR or in PATH." >&2
	return 1
fi
