#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs after an installation or an upgrade. It neither starts nor restarts the server:
# the servers of an ensemble must restart one at a time.
set -e

# Apache's packages have the same user, so both servers can use one data directory.
if ! getent passwd zookeeper >/dev/null; then
	getent group zookeeper >/dev/null || groupadd --system zookeeper
	useradd --system --gid zookeeper --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin zookeeper
fi
[ -e /var/lib/paddock ] || install -d -m 750 -o zookeeper -g "$(id -g zookeeper)" /var/lib/paddock

# The package does not own zoo.cfg, so no upgrade replaces it and no removal deletes it.
if [ -e /etc/zookeeper/zoo.cfg ] || [ -L /etc/zookeeper/zoo.cfg ] || grep -qs '^PADDOCK_CONFIG=' /etc/default/paddock; then
	:
elif [ -e /etc/zookeeper/conf/zoo.cfg ]; then
	mkdir -p /etc/default
	printf '\nPADDOCK_CONFIG=/etc/zookeeper/conf/zoo.cfg\n' >>/etc/default/paddock
else
	install -D -m 644 /usr/share/paddock/zoo.cfg /etc/zookeeper/zoo.cfg
fi

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
