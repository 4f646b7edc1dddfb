# shellcheck shell=bash
# Starts another standalone server, on port 2182, and waits until it is ready.
paddock server --data-dir "$PWD/data2" --port 2182 --set admin.enableServer=false 2> log2 &
until paddock status 127.0.0.1:2182 > /dev/null; do kill -0 $! || break; sleep 0.02; done
