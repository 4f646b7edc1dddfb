# shellcheck shell=bash
# Leaves the directory data with a log of one znode.
paddock server --data-dir "$PWD/data" 2> log &
until paddock status 127.0.0.1:2181 > /dev/null; do kill -0 $! || break; sleep 0.02; done
paddock cli create /greeting hello 2> /dev/null
kill $!
wait $!
