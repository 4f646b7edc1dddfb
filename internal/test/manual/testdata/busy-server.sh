# shellcheck shell=bash
# Starts a server for docs/operate/top.md, and a client that keeps reading its ephemeral znode.
paddock server --data-dir "$PWD/busy" 2> log &
until paddock status 127.0.0.1:2181 > /dev/null; do kill -0 $! || break; sleep 0.02; done
(echo create -e /worker; while echo get -w /worker; do sleep 0.01; done) | paddock cli > reads 2>&1 &
until grep -qs Created reads; do kill -0 $! || break; sleep 0.02; done
