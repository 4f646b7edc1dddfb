# shellcheck shell=bash
# The functions of troubleshooting.txt, on top of hosts.sh. The file "message" has the pattern of the row's messages.

# within COMMAND... repeats a command until it succeeds, for at most two minutes.
within() {
  local end=$((SECONDS + 120))
  until "$@" > /dev/null 2>&1; do
    ((SECONDS < end)) || return
    sleep 0.05
  done
}

# logged HOST succeeds if that server has logged the message since its last start.
logged() { tail -n "+$(($(< "began$1") + 1))" "log$1" | grep -Eqf message; }

seen() { within logged "$1"; }

# ready HOST waits until that server serves.
ready() { within paddock status "127.0.0.$1:2181"; }

# gone HOST: that server serves, and has not logged the message since its last start.
gone() { ready "$1" && if logged "$1"; then false; fi; }

stop() { on=$1 systemctl stop paddock; }

start() { on=$1 systemctl start paddock; }

# The prefix of a command for which the modes of files count, also if root runs it.
obedient=()
((EUID > 0)) || obedient=(setpriv --bounding-set=-dac_override --inh-caps=-dac_override)

# refuses HOST: that server does not start, and logs the message.
refuses() {
  stop "$1"
  wc -l < "log$1" > "began$1"
  ! "${obedient[@]}" timeout 120 paddock server "$PWD/zk$1/etc/zoo.cfg" >> "log$1" 2>&1 && logged "$1"
}

# add HOST LINE... appends to a zoo.cfg. The last value of a key wins.
add() { printf '%s\n' "${@:2}" >> "zk$1/etc/zoo.cfg"; }

# restart HOST LINE... adds the lines, and returns when the server serves again.
restart() { add "$@" && stop "$1" && start "$1" && ready "$1"; }

# roll LINE... is a rolling restart with further lines.
roll() { restart 1 "$@" && restart 2 "$@" && restart 3 "$@"; }

# empty HOST is the remedy of "Wipe or replace a failed server".
empty() { stop "$1" && mv -T "zk$1/data/version-2" "zk$1/data/old" && start "$1" && ready "$1"; }

# occupy ADDRESS PORT starts another program on that port, until vacate.
occupy() {
  paddock server "$2" "$PWD/other" --address "$1" --set admin.enableServer=false --set preAllocSize=0 2> /dev/null &
  other=$!
  within paddock status --tls=false "$1:$2"
}

vacate() { kill "$other" && wait "$other"; }

# logs HOST prints the names of that server's transaction logs, the oldest first.
logs() { ls -tr "zk$1"/data/version-2/log.*; }
