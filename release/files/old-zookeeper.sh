# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
#
# Finds out how an older ZooKeeper starts on this machine. postinstall.sh and switch-unit source this file.
# It reads the old files, and runs none of them.

units=/etc/systemd/system
unit_dirs="$units /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system"
option_files="/etc/default/zookeeper /etc/sysconfig/zookeeper"
# shellcheck disable=SC2034 # for the scripts that source this one
guard=$units/paddock.service.d/run-switch-unit-first.conf
server_words='zkServer[.]sh|zookeeper-server-start|bin/zookeeper-server |Quorum[P]eerMain|ZooKeeper[S]erverMain'

# unit_text NAME prints a unit and its drop-ins as systemd merges them, one setting to a line.
unit_text() {
	{
		for dir in $unit_dirs; do
			if [ -f "$dir/$1" ]; then cat "$dir/$1" && echo && break; fi
		done
		for dir in $unit_dirs; do
			for file in "$dir/$1.d"/*.conf; do echo "${file##*/}"; done
		done | LC_ALL=C sort -u | while read -r name; do
			for dir in $unit_dirs; do
				if [ -e "$dir/$1.d/$name" ]; then cat "$dir/$1.d/$name" && echo && break; fi
			done
		done
	} | sed '/^[[:space:]]*[#;]/d' | sed -e :a -e '/\\$/{N;s/\\\n/ /;ba' -e '}' -e 's/^[[:space:]]*\([A-Za-z]*\)[[:space:]]*=[[:space:]]*/\1=/'
}

# texts passes on those of the paths in its input that may be scripts. A log may quote a command line.
texts() {
	while read -r path; do
		case $path in *.log | *.out | /proc/* | /sys/*) continue ;; esac
		if [ -f "$path" ] && [ "$(wc -c <"$path")" -lt 200000 ] && grep -qsI . "$path"; then echo "$path"; fi
	done
}

# code FILE prints a script without its lines of comment.
code() { sed '/^[[:space:]]*#/d' "$1"; }

# paths UNIT prints the absolute paths in its command.
paths() { setting "$1" ExecStart | tr -s "\"' ;" '\n' | sed -n 's|^[+!@:-]*/|/|p'; }

# scripts UNIT prints the scripts that its start runs, and those that they name, three levels deep.
scripts() {
	list=$(paths "$1")
	[ -n "$list" ] || list=/etc/init.d/${1%.service}
	for _ in 1 2 3; do
		list=$(for file in $(echo "$list" | texts); do
			echo "$file"
			code "$file" | grep -oE '[A-Za-z0-9_.-]*[./][A-Za-z0-9_./-]*' | sed "s|^[.]*/||; h; s|^|/|p; g; s|^|${file%/*}/|"
		done | sort -u)
	done
	echo "$list" | texts
}

# wraps UNIT reports whether the unit runs a script that starts a server.
wraps() {
	text=$(paths "$1" | texts | while read -r script; do code "$script"; done)
	case $text in *kafka-server-start*) return 1 ;; esac # paddock cannot take the place of both
	echo "$text" | grep -E "$server_words" | grep -qvE 'zkServer[.]sh"? +(status|stop|restart|version)'
}

# old_units prints the services that run ZooKeeper, also those that systemd makes from init scripts.
old_units() {
	{
		for dir in $unit_dirs; do
			if [ -f "$dir/zookeeper.service" ]; then echo zookeeper.service; fi
			grep -lsE "^[^#]*($server_words)" "$dir"/*.service || :
		done
		for file in "$units"/*.service; do
			if [ ! -L "$file" ] && wraps "${file##*/}"; then echo "$file"; fi
		done
		if [ -f /etc/init.d/zookeeper ]; then echo zookeeper; fi
		grep -lsE "^[^#]*($server_words)" /etc/init.d/* || :
	} | sed 's|.*/||; s/\.service$//; s/$/.service/' | sort -u | while read -r name; do
		# A link to paddock's unit, or one that masks, is no older server. Nor is a unit that only asks for the status.
		case $(readlink "$units/$name") in */paddock.service | /dev/null) continue ;; esac
		if [ "$name" = zookeeper.service ] || [ -f "/etc/init.d/${name%.service}" ] || wraps "$name" ||
			unit_text "$name" | grep -qE "^ExecStart=.*($server_words)"; then echo "$name"; fi
	done
}

# setting UNIT KEY prints the last value of a key.
setting() { unit_text "$1" | sed -n "s/^$2=//p" | tail -n 1; }

# variable UNIT NAME prints the last plain value that the old start gives to a variable.
variable() {
	case $(setting "$1" ExecStart) in
	'' | */usr/share/zookeeper/* | */usr/lib/zookeeper/* | */init.d/*) files="/etc/zookeeper/conf/environment $option_files" ;;
	*) files= ;; # a distribution's files may be left over beside another installation
	esac
	{
		unit_text "$1" | sed -n 's/^Environment=//p' | tr ' ' '\n'
		for file in $files $(unit_text "$1" | sed -n 's/^EnvironmentFile=-\{0,1\}//p'); do
			if [ -f "$file" ]; then cat "$file" && echo; fi
		done
	} | tr -d "\"'{}" | sed -n "s/^\(export \)\{0,1\}$2=\([^ ]*\).*/\2/p" | tail -n 1
}

# old_config_dir UNIT prints the directory in which the old start looks for its configuration, if it names one.
old_config_dir() {
	start=$(setting "$1" ExecStart | tr -d "\"'")
	{
		echo "$start" | sed -n 's|.* --config  *\([^ ]*\).*|\1|p'
		variable "$1" ZOOCFGDIR
		echo " $start" | sed -n 's|.*[ +!@-]\(/[^ ]*\)/bin/zkServer[.]sh.*|\1/conf|p'
	} | grep . | head -n 1
}

# old_config UNIT prints the configuration file that the old start names. It need not exist.
old_config() {
	dir=$(old_config_dir "$1")
	file=$(setting "$1" ExecStart | tr -d "\"'{}" | tr ' ' '\n' | grep -E '^[^-].*[.](cfg|properties)$' | tail -n 1)
	[ -n "$file" ] || file=$(variable "$1" ZOOCFG)
	case $file in
	/*) echo "$file" ;;
	\$ZOOCFGDIR/*) echo "$dir/${file#*/}" ;;
	*/*) echo "$(setting "$1" WorkingDirectory)/$file" ;;
	*) [ -z "$dir" ] || echo "$dir/${file:-zoo.cfg}" ;;
	esac
}

# config prints the file that paddock.service reads.
config() {
	file=$(sed -n 's/^PADDOCK_CONFIG=//p' /etc/default/paddock 2>/dev/null | tr -d "\"'" | tail -n 1)
	echo "${file:-/etc/zookeeper/zoo.cfg}"
}

# uncopied UNIT prints the options of security in the unit and its scripts that paddock would go without.
# Only a shell could tell their values. In /etc/default/paddock, a comment with the name is enough.
uncopied() {
	cfg=$(config)
	dir=$(old_config_dir "$1")
	known=$({
		for file in $option_files "$units"/paddock.service.d/*.conf $(unit_text paddock.service | sed -n 's/^EnvironmentFile=-\{0,1\}//p') \
			"${cfg%/*}/environment" "${cfg%/*}/java.env" "${cfg%/*}/zookeeper-env.sh" "$dir/java.env" "$dir/zookeeper-env.sh"; do
			if [ -f "$file" ]; then code "$file" && echo; fi
		done
		cat /etc/default/paddock 2>/dev/null || :
	} | tr -cs 'A-Za-z0-9_.-' '\n' | sed 's/^-D//')
	for script in "$1" $(unit_text "$1" | sed -n 's/^EnvironmentFile=-\{0,1\}//p' | texts) $(scripts "$1"); do
		# Apache's zkServer.sh prints an example for clients.
		if [ "$script" = "$1" ]; then unit_text "$1"; else code "$script"; fi | grep -v '^[[:space:]]*echo ' |
			grep -oE -e '-D(zookeeper|java[.]security)[.][A-Za-z0-9_.-]*' | sed 's/^-D//' | sort -u |
			grep -iE 'auth|sasl|ssl|secure|acl|super|kerberos|krb5|x509|4lw|admin[.]' | while read -r option; do
			echo "$known" | grep -qxF "$option" || echo "  -D$option in $script"
		done
	done
}

# traces prints what shows that this machine has, or had, a ZooKeeper.
traces() {
	old_units
	for path in $option_files /etc/zookeeper*/* /etc/kafka/zookeeper.properties /var/lib/paddock/version-2; do
		if [ -e "$path" ]; then echo "$path"; fi
	done
	for top in /opt /usr/local /usr/lib /usr/share /srv /data /mnt /var /var/lib /tmp /root /home/*; do
		for path in "$top"/*/conf/zoo*.cfg "$top"/*/config/zookeeper.properties "$top"/*/etc/kafka/zookeeper.properties \
			"$top"/*zookeeper*/version-2 "$top"/*zookeeper*/*/version-2 "$top"/*/*zookeeper*/version-2 "$top"/zk*/version-2; do
			case $path in
			*/zoo_sample.cfg) ;;
			*) if [ -e "$path" ]; then echo "$path"; fi ;;
			esac
		done
	done
	grep -lsaE 'org[.]apache[.]zookeeper[.]server[.]' /proc/[0-9]*/cmdline | sed 's|/proc/\(.*\)/cmdline|process \1|'
}
