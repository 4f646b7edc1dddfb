# shellcheck shell=bash
# Starts the members of docs/operate/production.md from the page's zoo.cfg. Each host is an
# address on loopback, so each server gets that address in place of all interfaces.
# docs/zh-CN.md uses this script too, and its zoo.cfg still has the printed host names.
sed -i -E 's/zk([1-3])[.]example[.]com/127.0.0.\1/' zoo.cfg
for i in 1 2 3; do
  mkdir "host$i" && echo "$i" > "host$i/myid"
  paddock server zoo.cfg --data-dir "$PWD/host$i" --address "127.0.0.$i" \
    --set "admin.serverAddress=127.0.0.$i" --set "metricsProvider.httpHost=127.0.0.$i" 2> "log$i" &
done
