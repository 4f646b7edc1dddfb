# shellcheck shell=bash
# Takes the place of hosts.sh if a real engine has the image. The containers are those of
# deploy/compose/compose.yaml, with the variables in the files "store" and "variables".

# Without quick failover, a stall of the machine costs no leader.
: > variables
steady='ZOO_CFG_EXTRA: admin.operatorsOnly=true quickFailover=false syncLimit=10 preAllocSize=0'

# list_all_servers gives each container the full ZOO_SERVERS when it is next created.
list_all_servers() {
  echo services:
  for id in 1 2 3; do echo "  zoo$id: {env_file: [$PWD/store, $PWD/variables], environment: {$steady}}"; done
} > more.yaml
list_all_servers

# docker compose is a program of its own here.
docker() {
  [[ $1 == compose ]] || { command docker "$@"; return; }
  docker-compose --progress quiet -f "${clone:?}/deploy/compose/compose.yaml" -f more.yaml "${@:2}"
}

# shrink_to_zoo1 restarts that container with only itself in ZOO_SERVERS.
shrink_to_zoo1() {
  echo 'services: {zoo1: {environment: {ZOO_SERVERS: "server.1=zoo1:2888:3888;2181", ZOO_STANDALONE_ENABLED: "false"}}}' > more.yaml
  docker compose up -d zoo1
}

# lose HOST... kills these containers at once, and removes them with their data.
lose() {
  local host
  docker compose kill "${@/#/zoo}"
  docker compose rm --force --volumes "${@/#/zoo}"
  for host; do command docker volume rm "paddock_data$host" "paddock_datalog$host"; done
} > /dev/null
