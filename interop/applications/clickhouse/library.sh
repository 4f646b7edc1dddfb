#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
name=$(hostname)
export SESSIONS_PATH="/sessions/$name"
export AWS_EC2_METADATA_DISABLED=true # it must talk only to the ensemble
exec "$CHDB_PYTHON" library.py
