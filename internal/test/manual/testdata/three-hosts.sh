# shellcheck shell=bash
# Starts the members of docs/operate/production.md from the page's zoo.cfg. Each host is an
# address on loopback, so each server gets that address in place of all interfaces.
for i in 1 2 3; do
  mkdir "host$i" && echo "$i" > "host$i/myid"
  paddock server zoo.cfg --data-dir "$PWD/host$i" --address "127.0.0.$i" \
    --set "admin.serverAddress=127.0.0.$i" --set "metricsProvider.httpHost=127.0.0.$i" 2> "log$i" &
done
