# Three servers on one host. docs/operate/docker.md says how to grow and shrink them.
name: paddock # the volumes keep their names when this file moves

x-server: &server
  image: paddock:0.14.0
  restart: unless-stopped
  stop_grace_period: 30s
  # podman-compose before 1.5 runs this check in a shell, so it needs the -shell image.
  healthcheck: # the same as the image's, which Podman ignores
    test: [CMD, paddock, container, health]
    interval: 10s
    timeout: 10s
    start_period: 10m
    retries: 6

x-environment: &environment
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
  ZOO_4LW_COMMANDS_WHITELIST: conf,cons,diag,hash,mntr,srvr # for paddock doctor
  ZOO_CFG_EXTRA: admin.operatorsOnly=true # or any container on this network could download all data

services:
  zoo1:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: "1"}
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["data1:/data", "datalog1:/datalog", "record:/record"]
  zoo2:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: "2"}
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["data2:/data", "datalog2:/datalog", "record:/record"]
  zoo3:
    <<: *server
    environment: {<<: *environment, ZOO_MY_ID: "3"}
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["data3:/data", "datalog3:/datalog", "record:/record"]

volumes:
  data1:
  data2:
  data3:
  datalog1:
  datalog2:
  datalog3:
  # It says that the ensemble has served. Servers that have lost all other volumes then wait for a backup.
  record:
