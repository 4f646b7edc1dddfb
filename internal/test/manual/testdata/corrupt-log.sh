# shellcheck shell=bash
# Stops the server that server.sh started, and corrupts the checksum of its first transaction.
kill $!
wait $!
printf X | dd of=data/version-2/log.1 bs=1 seek=16 conv=notrunc 2> /dev/null
