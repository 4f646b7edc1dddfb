#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Runs after an installation or an upgrade. It neither starts nor restarts the server:
# the servers of an ensemble must restart one at a time.
set -e
# shellcheck source=release/files/old-zookeeper.sh
. /usr/share/paddock/old-zookeeper.sh

# Apache's packages have the same user, so both servers can use one data directory.
if ! getent passwd zookeeper >/dev/null; then
	getent group zookeeper >/dev/null || groupadd --system zookeeper
	useradd --system --gid zookeeper --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin zookeeper
fi
[ -e /var/lib/paddock ] || install -d -m 750 -o zookeeper -g "$(id -g zookeeper)" /var/lib/paddock

# A paddock that may be in use keeps its configuration and its user.
case $1:${2-} in
configure: | 1:) first=true ;; # dpkg passes the earlier version, and rpm the number of versions
*) first=false ;;
esac
[ ! -e /var/lib/paddock/version-2 ] || first=false

# drop_in UNIT prints the settings that paddock.service takes over from an older unit.
drop_in() {
	printf '# Copied from %s when paddock was installed. To do without it, empty this file.\n[Unit]\n' "$1"
	[ "$1" = zookeeper.service ] || printf 'Conflicts=%s\nAfter=%s\n' "$1" "$1"
	unit_text "$1" | grep '^RequiresMountsFor=' || :
	echo '[Service]'
	keys='Environment|EnvironmentFile|IPAddressAllow|IPAddressDeny'
	if $first; then keys="$keys|User|Group|SupplementaryGroups|WorkingDirectory|UMask"; fi
	# A file wins over Environment=, and Debian's has an empty JAVA_OPTS.
	if $first && [ -n "$(setting "$1" Environment)" ]; then echo 'EnvironmentFile='; fi
	unit_text "$1" | grep -E "^($keys)=" || :
	# The old unit may have reset these lists.
	grep '^Environment=PADDOCK_' /usr/lib/systemd/system/paddock.service
	echo 'EnvironmentFile=-/etc/default/paddock'
	dir=$(old_config_dir "$1")
	if [ -n "$dir" ] && [ "$dir" != "$(dirname "$(old_config "$1")")" ]; then
		echo "Environment=PADDOCK_OPTION_FILES=$(echo "$option_files" | tr ' ' :):$dir/zookeeper-env.sh:$dir/java.env"
	fi
	# Options on the command line, and variables that stand for some. Kafka's script passes on EXTRA_ARGS.
	options=$({
		setting "$1" ExecStart | grep -oE " (-D([^ \"']|\"[^\"]*\")+|[$][{]?[A-Za-z_0-9]*(OPTS|FLAGS|ARGS|OPTIONS)[}]?)" || :
		if [ -n "$(variable "$1" EXTRA_ARGS)" ]; then echo " \$EXTRA_ARGS"; fi
	} | sed 's/^ [$]\([A-Za-z_0-9]*\)$/ ${\1}/' | tr '"' "'" | tr -d '\n')
	if [ -n "$options" ]; then
		echo 'ExecStart='
		echo "ExecStart=/usr/bin/env \"JDK_JAVA_OPTIONS=\${JDK_JAVA_OPTIONS}$options\" /usr/bin/paddock server \${PADDOCK_CONFIG}"
	fi
}

old=$(old_units)
count=$(echo "$old" | grep -c . || :)
copied=$units/paddock.service.d/10-zookeeper.conf
if [ "$count" = 1 ] && [ ! -e $copied ]; then
	mkdir -p "${copied%/*}"
	drop_in "$old" >$copied.new
	mv $copied.new $copied
fi

use() {
	mkdir -p /etc/default
	printf '\nPADDOCK_CONFIG=%s\n' "$1" >>/etc/default/paddock
	echo "paddock: uses $1"
}

# The package does not own zoo.cfg, so no upgrade replaces it and no removal deletes it.
named=
if $first && [ "$count" -le 1 ]; then named=$(old_config "${old:-zookeeper.service}"); fi
debian=/etc/zookeeper/conf/zoo.cfg
# Debian's files may be left over, and so may its unit. With a unit they yield to other data, and without one to anything.
# shellcheck disable=SC2086 # one argument for each unit
others=$(rivals $debian $old)
case $count:$named:$others in 0:$debian:?* | 1:$debian:*/version-2*) named= ;; esac
[ -z "$named" ] || [ -z "$(strangers "$named")" ] || named=
if grep -qs '^PADDOCK_CONFIG=' /etc/default/paddock; then
	:
elif [ -f "$named" ] && [ "$named" != /etc/zookeeper/zoo.cfg ]; then
	use "$named"
elif [ -e /etc/zookeeper/zoo.cfg ] || [ -L /etc/zookeeper/zoo.cfg ]; then
	:
elif $first && [ -e $debian ] && [ -z "$others" ]; then # by an upgrade, the server that caused a doubt may have stopped
	use $debian
elif [ -e $debian ]; then
	echo "paddock: cannot start yet, because it cannot tell which is the older ZooKeeper's:"
	printf '%s\n' "  $debian" "$others"
	echo "paddock: set PADDOCK_CONFIG in /etc/default/paddock to that server's configuration file."
elif found=$(traces) && [ -n "$found" ]; then
	echo "paddock: has written no zoo.cfg and cannot start yet, because this machine has an older ZooKeeper:"
	echo "$found" | sed 's/^/  /'
	echo "paddock: set PADDOCK_CONFIG in /etc/default/paddock to that server's configuration file."
	echo "paddock: for a new, empty server, copy /usr/share/paddock/zoo.cfg to /etc/zookeeper instead."
else
	install -D -m 644 /usr/share/paddock/zoo.cfg /etc/zookeeper/zoo.cfg
fi
require_mounts

# A plain start would stop the old server, and so would a boot after "systemctl enable". That must not happen if paddock
# cannot take its place, or if others would stop too.
is_required() {
	for dir in $unit_dirs; do
		if grep -rqsE "^(Requires|Requisite|BindsTo|PartOf|Wants) *=(.* )?$1( |\$)" "$dir"; then return 0; fi
		for link in "$dir"/*.service.requires/"$1" "$dir"/*.service.wants/"$1"; do
			if [ -L "$link" ]; then return 0; fi
		done
	done
	return 1
}
why=
if $first && [ "$count" = 1 ]; then why=$(obstacles "$old"); fi
if $first && [ "$count" = 0 ] && [ -n "$(uncopied '' && [ -f "$(config)" ] && strangers "$(config)" && doubts '')" ]; then
	why=$(obstacles '' && echo "Then run /usr/share/paddock/switch-unit.")
fi
[ -z "$why" ] || echo "paddock: $why"
if $first && { [ -n "$why" ] || [ "$count" -gt 1 ] || { [ "$count" = 1 ] && is_required "$old"; }; }; then
	mkdir -p "${guard%/*}"
	options=$(seen | sed 's/^/ -D/' | tr -d '\n')
	cat >"$guard" <<-EOF
		# /usr/share/paddock/switch-unit removes this file.${options:+ It asks for these options of an older server:$options}
		[Unit]
		RefuseManualStart=yes
		[Install]
		# This is no unit. So "systemctl enable" fails, and prints it.
		WantedBy=
		WantedBy=first-run:/usr/share/paddock/switch-unit
	EOF
fi

if [ "$count" = 1 ]; then
	echo "paddock: run /usr/share/paddock/switch-unit to replace $old. Units with Requires=$old then keep working."
elif [ "$count" != 0 ]; then
	echo "paddock: has copied no options, because several units run ZooKeeper: $(echo "$old" | tr '\n' ' ')"
	echo "paddock: put those of one into /etc/default/paddock, and run /usr/share/paddock/switch-unit with its name."
fi

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload || true
fi
