# shellcheck shell=bash
# Stands in for systemd and Compose on the hosts of docs/recovery/cluster.md. Host N is an
# address on loopback and the directory zkN. Its server or its container logs to logN.

# launch HOST COMMAND... starts a server unless it runs, and waits for its client port.
launch() {
  local host=$1
  shift
  [[ ${pid[host]} ]] && return
  : >> "log$host"
  wc -l < "log$host" > "began$host" # the lines of earlier runs
  "$@" >> "log$host" 2>&1 &
  pid[host]=$!
  until (: <> "/dev/tcp/127.0.0.$host/2181") 2> /dev/null; do
    kill -0 "${pid[host]}" || return
    sleep 0.02
  done
}

# crash HOST... kills these servers at once.
crash() {
  local host
  for host; do kill -9 "${pid[host]}"; done
  for host; do wait "${pid[host]}" || pid[host]=; done
}

# lose HOST... also removes their data.
lose() {
  local host
  crash "$@"
  for host; do rm -r "zk$host/data/version-2"; done
}

# systemctl start|stop|restart paddock acts on the host in the variable "on".
systemctl() {
  case $* in
    "start paddock" | "enable --now paddock") launch "${on:?}" paddock server "$PWD/zk$on/etc/zoo.cfg" ;;
    "stop paddock") [[ -z ${pid[on]} ]] || { kill "${pid[on]}" && wait "${pid[on]}" && pid[on]=; } ;;
    "restart paddock") systemctl stop paddock && systemctl start paddock ;;
    *) return 127 ;;
  esac
}

# ssh root@HOST COMMAND... and scp FILE... root@HOST:PATH use that host's /etc/zookeeper.
ssh() {
  local etc=$PWD/zk${1##*.}/etc
  shift
  "${@/#\/etc\/zookeeper/$etc}"
}

scp() {
  local target=${*: -1}
  # shellcheck disable=SC2029 # ssh is the function above
  ssh "${target%:*}" cp "${@:1:$#-1}" "${target#*:}"
}

# All files belong to the test's user, so chown USER FILE... only checks that they exist.
chown() { ls "${@:2}" > /dev/null; }

# sudo -u USER COMMAND... drops the variables, as systemd does too.
sudo() { env -i "PATH=$PATH" "${@:3}"; }

# variables HOST sets the array "environment" to the variables of that container.
variables() {
  local dir=$PWD/zk$1 id servers
  for id in 1 2 3; do servers+="server.$id=127.0.0.$id:2888:3888;127.0.0.$id:2181 "; done
  mapfile -t environment < variables
  # A recovery begins after syncLimit, which is a second here.
  environment+=("ZOO_MY_ID=$1" "ZOO_SERVERS=$servers" "ZOO_CONF_DIR=$dir/conf" "ZOO_LOG_DIR=$dir" "ZOO_DATA_DIR=$dir/data"
    "ZOO_DATA_LOG_DIR=$dir/data" ZOO_TICK_TIME=200 ZOO_INIT_LIMIT=200 ZOO_SYNC_LIMIT=5 ZOO_ADMINSERVER_ENABLED=false
    "ZOO_CFG_EXTRA=quickFailover=false maxSessionTimeout=40000 forceSync=no preAllocSize=0")
  [[ ! -e $dir/alone ]] || environment+=("ZOO_SERVERS=${servers%% *}" ZOO_STANDALONE_ENABLED=false)
}
: > variables

docker() {
  local host
  case $* in
    "compose up -d") for host in 1 2 3; do docker compose start "zoo$host"; done ;;
    "compose start zoo"[1-3]) variables "${3#zoo}" && launch "${3#zoo}" env "${environment[@]}" paddock container ;;
    "compose down --volumes") rm -r zk? ;;
    "compose stop zoo"[1-3]) on=${3#zoo} systemctl stop paddock ;;
    "compose up -d --force-recreate zoo1") docker compose rm --stop --force zoo1 && docker compose start zoo1 ;;
    "compose rm --stop --force "*) for host in "${@:5}"; do docker compose stop "$host" && rm -r "zk${host#zoo}/conf"; done ;;
    "volume rm paddock_data2 paddock_datalog2 paddock_data3 paddock_datalog3") rm -r zk2/data zk3/data ;;
    "volume rm paddock_data3 paddock_datalog3") rm -r zk3/data ;;
    "compose exec -T zoo"[1-3]" "*) set -- "${@/#\/conf\//$PWD/zk${4#zoo}/conf/}" && docker compose exec "${@:4}" ;;
    "compose exec zoo"[1-3]" "*) variables "${3#zoo}" && env "${environment[@]}" "${@:4}" ;;
    *) return 127 ;;
  esac
}

# shrink_to_zoo1 replaces that container by one with only itself in ZOO_SERVERS.
shrink_to_zoo1() {
  docker compose stop zoo1
  rm zk1/conf/zoo.cfg
  touch zk1/alone
  docker compose start zoo1
}

# list_all_servers gives zoo1 the full ZOO_SERVERS when it is next created.
list_all_servers() { rm zk1/alone; }
