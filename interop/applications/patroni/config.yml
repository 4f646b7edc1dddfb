# SPDX-License-Identifier: Apache-2.0
scope: shop
zookeeper: {hosts: "zk1:21810,zk2:21810,zk3:21810"}
restapi: {listen: "0.0.0.0:8008"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 30, loop_wait: 2, retry_timeout: 10, postgresql: {use_pg_rewind: true}}
  initdb: [no-sync, auth: trust]
postgresql:
  listen: "0.0.0.0:5432"
  parameters: {unix_socket_directories: "", shared_buffers: 8MB, fsync: "off"}
  pg_hba: [host all all all trust, host replication all all trust]
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator, password: secret}
