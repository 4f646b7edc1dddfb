# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
#
# Finds out how an older ZooKeeper starts on this machine. The package's other scripts source this file.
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
	file=$(sed -n 's/[[:space:]]*$//; s/^PADDOCK_CONFIG=//p' /etc/default/paddock 2>/dev/null | tr -d "\"'" | tail -n 1)
	echo "${file:-/etc/zookeeper/zoo.cfg}"
}

# of_security prints the names of the options of security in its input.
of_security() {
	grep -oE -e '-D(zookeeper|java[.]security)[.][A-Za-z0-9_.-]*' | sed 's/^-D//' | sort -u |
		grep -iE 'auth|sasl|ssl|secure|acl|super|kerberos|krb5|x509|4lw|admin[.]' || :
}

# seen prints those of the servers' processes. The guard remembers them for a server that has stopped since the installation.
seen() {
	{
		cat "$guard" || :
		for pid in $(own_processes); do
			tr '\0' '\n' <"/proc/$pid/cmdline" || :
			tr '\0\n' '\n ' <"/proc/$pid/environ" | grep -E '^(JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS=' || :
		done
	} 2>/dev/null | of_security
}

# uncopied UNIT prints the options of security in the unit, its scripts and the servers' processes that paddock would go without.
# Only a shell could tell their values. In /etc/default/paddock, a comment with the name is enough.
uncopied() {
	cfg=$(config)
	dir=${1:+$(old_config_dir "$1")}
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
			of_security | while read -r option; do
			echo "$known" | grep -qxF "$option" || echo "  -D$option in $script"
		done
	done
	for option in $(seen); do echo "$known" | grep -qxF "$option" || echo "  -D$option of a server's process"; done
}

# traces prints what shows that this machine has, or had, a ZooKeeper.
traces() {
	old_units
	for path in $option_files /etc/zookeeper*/* /etc/kafka/zookeeper.properties /var/lib/paddock/version-2; do
		if [ -e "$path" ]; then echo "$path"; fi
	done
	for top in /opt /usr/local /usr/lib /usr/share /srv /data /mnt /var /var/lib /tmp /root /home/*; do
		for path in "$top"/*/conf/zoo*.cfg "$top"/*/config/zookeeper.properties "$top"/*/etc/kafka/zookeeper.properties \
			"$top"/*zookeeper*/version-2 "$top"/*zookeeper*/*/version-2 "$top"/*/*zookeeper*/version-2 "$top"/zk*/version-2 \
			"$top"/zk*/*/version-2; do
			case $path in
			*/zoo_sample.cfg) ;;
			*) if [ -e "$path" ]; then echo "$path"; fi ;;
			esac
		done
	done
	for pid in $(processes); do echo "process $pid ($(command_of "$pid"))"; done
}

# command_of PID prints a server's program, its class and its configuration file. The options may hold passwords.
command_of() {
	tr '\0' '\n' 2>/dev/null <"/proc/$1/cmdline" | sed -n '1{p;d;}; /^org[.]apache[.]zookeeper[.]server[.]/,$p' | paste -s -d ' ' -
}

processes() { grep -lsaE 'org[.]apache[.]zookeeper[.]server[.]' /proc/[0-9]*/cmdline | cut -d / -f 3; }

# own_processes leaves out those of containers.
own_processes() {
	for pid in $(processes); do
		if [ "$(stat -Lc %d:%i "/proc/$pid/root" 2>/dev/null)" = "$(stat -c %d:%i /)" ]; then echo "$pid"; fi
	done
}

# running prints the configuration that each server names after its class, or its data if the command line has no file.
running() {
	for pid in $(own_processes); do
		tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n '/^org[.]apache[.]zookeeper[.]server[.].*Main$/{n;/^[0-9]*$/n;p;}' |
			sed "s|^[^/]|/proc/$pid/cwd/&|"
	done | while read -r path; do readlink -m "$path"; done | sort -u
}

# checked PATH reports whether the operator has answered a doubt about it.
checked() { sed 's/[[:space:]]*$//' /etc/default/paddock 2>/dev/null | grep -qxF "# checked $1"; }

# strangers FILE prints what servers run from, other than FILE.
strangers() { running | grep -vxF "$(readlink -m "$1")" | while read -r path; do checked "$path" || echo "  $path"; done; }

# values FILE KEYS prints what a zoo.cfg gives to these keys.
values() { [ ! -f "$1" ] || sed -nE "s/[[:space:]]+\$//; s/^[[:space:]]*($2)[[:space:]=:]+//p" "$1"; }

# paths_in FILE KEYS prints these values as the paths that they are for paddock.
paths_in() {
	values "$1" "$2" | while read -r path; do
		case $path in /*) echo "$path" ;; *) echo "$(setting paddock.service WorkingDirectory)/$path" ;; esac
	done
}

# data_dirs FILE prints dataDir, and then dataLogDir if there is one.
data_dirs() { for key in dataDir dataLogDir; do paths_in "$1" $key | tail -n 1; done; }

# require_mounts writes the drop-in that makes paddock.service wait for its data disks. systemd waits for the mounts at
# and above a path, but follows no symbolic link.
require_mounts() {
	mounts=$units/paddock.service.d/20-data-mounts.conf
	data=$(data_dirs "$(config)")
	if [ -z "$data" ] && [ -e "$mounts" ]; then return; fi # the configuration may be on an unmounted disk
	mkdir -p "${mounts%/*}"
	{
		echo "# Generated from $(config) by each package upgrade. Add other paths with: systemctl edit paddock"
		echo '[Unit]'
		printf '%s\n' "${data:-/var/lib/paddock}" | while read -r dir; do
			realpath -ms "$dir" "$dir/version-2" || :
			realpath -m "$dir" "$dir/version-2" || :
		done | sort -u | sed "s/%/%%/g; /[ ']/s/.*/\"&\"/; s/^/RequiresMountsFor=/"
	} >"$mounts.new"
	mv "$mounts.new" "$mounts"
}

# rivals FILE UNIT... prints the configurations and data, other than FILE's, that may be the old server's.
rivals() {
	cfg=$1
	shift
	own=$({ echo "$cfg" && data_dirs "$cfg" | sed 's|$|/version-2|'; } | while read -r path; do readlink -m "$path"; done)
	{
		traces | grep -E '/(version-2|zoo[^/]*[.]cfg|zookeeper[.]properties)$' | grep -v /zoo_sample.cfg || :
		if [ -f /etc/zookeeper/conf/zoo.cfg ]; then echo /etc/zookeeper/conf/zoo.cfg; fi
		for name; do
			old_config "$name"
			for script in $(scripts "$name"); do code "$script"; done | grep -oE '/[A-Za-z0-9_./-]*[.](cfg|properties)' |
				while read -r path; do if grep -qs dataDir "$path"; then echo "$path"; fi; done
		done
		running
	} | while read -r path; do
		echo "$path"
		values "$path" dataDir | sed "s|^[^/]|${path%/*/*}/&|; s|\$|/version-2|" | while read -r dir; do [ ! -d "$dir" ] || echo "$dir"; done
	done | sort -u | while read -r path; do
		echo "$own" | grep -qxF "$(readlink -m "$path")" || echo "  $path"
	done
}

# inputs prints the files that paddock reads besides its data: settings, members, keys and passwords.
inputs() {
	cfg=$(config)
	for file in "$cfg" $option_files "${cfg%/*}/environment" "${cfg%/*}/java.env" "${cfg%/*}/zookeeper-env.sh"; do
		if [ -f "$file" ]; then echo "$file"; fi
	done
	{
		paths_in "$cfg" 'dynamicConfigFile|ssl[.][A-Za-z.]*(location|passwordPath)'
		data_dirs "$cfg" | sed 's|$|/myid|; q'
		{
			unit_text paddock.service
			for file in $option_files /etc/default/paddock "${cfg%/*}/environment" "${cfg%/*}/java.env" "${cfg%/*}/zookeeper-env.sh"; do
				if [ -f "$file" ]; then code "$file" && echo; fi
			done
		} | grep -oE -e "-D[A-Za-z.]*(login[.]config|location|passwordPath)=/[^ \"']*" | cut -d = -f 2-
	} | while read -r file; do if [ -f "$file" ]; then echo "$file"; fi; done
}

# access_advice USER NEED PATH prints a command for root that gives the access. It prints only a comment for a shared
# directory, and for a path that has a symbolic link or that a shell would expand.
access_advice() {
	case $2 in enter | create | read | write) ;; *) echo "# $2 $3" && return ;; esac # an error of chroot
	fix=
	case $2:$3 in
	*[\"\$\`\\!]*) ;;
	create:/*) fix="install -d -o $1" ;;
	write:/*/version-2) fix="chown -hR $1" ;;
	read:/*/myid) fix="chown -h $1" ;;
	read:/*) fix="setfacl -P -m u:$1:r" ;;
	write:/*)
		foreign=$(find "$3" -mindepth 1 -maxdepth 1 ! -name version-2 ! -name myid \
			! -name zookeeper_server.pid ! -name lost+found 2>&1 || :)
		[ -n "$foreign" ] || fix="chown -h $1"
		;;
	esac
	if [ -n "$fix" ] && [ "$(realpath -m -- "$3")" = "$(realpath -ms -- "$3")" ]; then
		echo "$fix \"$3\""
	else
		facts=$(stat -Lc 'owner %U, mode %a' -- "$3" 2>/dev/null || echo missing)
		printf '# %s cannot %s "%s" (%s). It may be shared or behind a link: check before you change it.\n' "$@" "$facts"
	fi
}

# denied prints how to give paddock's user the access that it lacks.
denied() {
	user=$(setting paddock.service User)
	user=${user:-root}
	group=$(setting paddock.service Group)
	groups=$({ id -G "$user" && unit_text paddock.service | sed -n 's/^SupplementaryGroups=//p'; } | tr -s ' \n' ,)
	# Only the kernel knows what modes, ACLs and mounts allow. So the user itself tries.
	# shellcheck disable=SC2016 # for the inner shell
	{
		inputs | sed 's/^/r /'
		data_dirs "$(config)" | while read -r dir; do
			if [ -e "$dir" ]; then echo "w $dir"; else echo "new $dir"; fi
			for file in "$dir/version-2" "$dir"/version-2/*; do
				if [ -e "$file" ]; then
					case ${file##*/} in
					*[!A-Za-z0-9._-]*) ;; # not a server's file, and echo could turn its name into another path
					version-2 | log.*) echo "w $file" ;;
					*) echo "r $file" ;;
					esac
				fi
			done
		done
	} | PATH=$PATH:/usr/sbin chroot --userspec="$user:${group:-$(id -g "$user")}" --groups="${groups%,}" / sh -c '
		while read -r need path; do
			above=$path
			while [ -n "$above" ] && [ ! -e "$above" ]; do above=${above%/*}; done
			if [ "$above" != "$path" ] && [ ! -x "$above/" ]; then
				echo "enter $above"
			elif [ "$need" = new ]; then
				[ -w "$above/" ] || echo "create $path"
			elif [ ! -r "$path" ] || { [ "$need" = w ] && [ ! -w "$path" ]; }; then
				case $path in
				*/version-2 | */version-2/*) echo "write ${path%/version-2*}/version-2" ;;
				*) if [ "$need" = w ]; then echo "write $path"; else echo "read $path"; fi ;;
				esac
			fi
		done' 2>&1 | sort -u | while read -r need path; do access_advice "$user" "$need" "$path"; done | sed 's/^/  /'
}

say() { [ -z "$2" ] || printf '%s\n' "$@"; }

# hollow UNIT prints why the directories of paddock's configuration may not hold the old server's data.
hollow() {
	cfg=$(config)
	[ -n "$(values "$cfg" dataDir)" ] || echo "$cfg has no dataDir"
	for pair in dataDir:snapshot dataLogDir:log; do
		key=${pair%:*}
		dir=$(paths_in "$cfg" "$key" | tail -n 1)
		if values "$cfg" "$key" | tail -n 1 | grep -q '^[^/]' && [ -z "$(setting paddock.service WorkingDirectory)" ]; then
			echo "the $key of $cfg is relative, and the old server may have started in any directory. Make it absolute."
			continue
		fi
		if [ -z "$dir" ] || checked "$dir" || ls "$dir/version-2/${pair#*:}".* >/dev/null 2>&1; then continue; fi
		data=$(rivals "$cfg" ${1:+"$1"} | grep '/version-2$' || :)
		# An empty directory is fine where it was plainly made for a new server. A bare mount point belongs to root.
		if [ -d "$dir" ] && [ -z "$data$(own_processes)$(denied | grep -F "\"$dir\"")" ]; then
			[ -n "$1" ] || continue
			[ "$dir" != /var/lib/paddock ] || { [ -d /run/systemd/system ] && systemctl is-active --quiet "$1"; } || continue
		fi
		echo "$dir, the $key of $cfg, has no ${pair#*:}, so paddock may serve an empty tree."
		say "There is data in:" "$data"
		echo "Is its disk mounted? Does PADDOCK_CONFIG in /etc/default/paddock name the old server's file?"
		echo "Only if no server has written a ${pair#*:} yet, add the line \"# checked $dir\" to /etc/default/paddock."
	done
}

# doubts UNIT prints the rivals of a configuration that nobody has named. Without a unit, only other data counts.
doubts() {
	if grep -qs '^PADDOCK_CONFIG=' /etc/default/paddock; then
		:
	elif [ -z "$1" ]; then
		rivals "$(config)" | grep '/version-2$' || :
	elif [ "$(old_config "$1")" != "$(config)" ]; then
		rivals "$(config)" "$1"
	fi
}

# obstacles UNIT prints why paddock cannot take the old server's place. UNIT is empty if there is none.
obstacles() {
	cfg=$(config)
	if [ ! -f "$cfg" ]; then
		echo "there is no $cfg; set PADDOCK_CONFIG in /etc/default/paddock"
		return
	fi
	say "$cfg may not be the configuration of ${1:-the old server}, because there is also:" "$(doubts "$1")" \
		"Set PADDOCK_CONFIG in /etc/default/paddock to the right file."
	say "the server may be open without these options of the old start:" "$(uncopied "$1")" \
		"Add them to JDK_JAVA_OPTIONS in /etc/default/paddock. To go without one, name it in a comment there."
	say "paddock would use $cfg, but an older server runs from:" "$(strangers "$cfg")" \
		"Set PADDOCK_CONFIG in /etc/default/paddock to that server's file." \
		"If it is a second server, or you have moved its configuration, add the line \"# checked PATH\" there, with the path above."
	# A directory that is made or handed over on this advice would hide the lack of data.
	hollow "$1" | grep . || say "paddock's user cannot use the server's files. Fix this (setfacl is in the package acl), and try again:" "$(denied)"
}

# is_installed PACKAGE reports whether dpkg has anything of it left to purge.
is_installed() { dpkg-query --status "$1" 2>/dev/null | grep '^Status:' | grep -qv not-installed; }

# endangered PACKAGE prints what paddock uses and would lose with Debian's package zookeeper or zookeeperd.
endangered() {
	is_installed "$1" || return 0
	case $1 in
	zookeeper) lost='^(/etc/zookeeper/conf(_example)?|/var/(lib|log)/zookeeper)(/|$)' ;;
	zookeeperd) lost='^/etc/default/zookeeper$' ;;
	esac
	{ inputs && data_dirs "$(config)"; } | sort -u | while read -r path; do
		if [ "$path" = /etc/default/zookeeper ] && ! code "$path" | grep -q -e -D; then continue; fi
		if printf '%s\n' "$path" "$(readlink "$path")" "$(readlink -m "$path")" | grep -qE "$lost"; then echo "  $path"; fi
	done
}
