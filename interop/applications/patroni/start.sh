#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
name=$(hostname)
export PATRONI_NAME="$name" PATRONI_RESTAPI_CONNECT_ADDRESS="$name:8008" PATRONI_POSTGRESQL_CONNECT_ADDRESS="$name:5432"
export PATRONI_POSTGRESQL_DATA_DIR="$PWD/data" PATRONI_POSTGRESQL_PGPASS="$PWD/pgpass"
# PostgreSQL refuses to run as root. A user namespace gives it another ID, and root's files stay readable.
exec unshare --map-user=65534 --map-group=65534 patroni config.yml
