#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Stops the server before a removal, but not before an upgrade. The data, zoo.cfg and the user stay.
set -e

case $1 in
remove | 0) ;; # dpkg passes a word, and rpm the number of versions that remain
*) exit 0 ;;
esac
if [ -d /etc/systemd/system/before-paddock ]; then
	/usr/share/paddock/switch-unit --back
fi
if [ -d /run/systemd/system ]; then
	systemctl stop paddock.service
fi
if command -v systemctl >/dev/null; then
	systemctl disable paddock.service || true
fi
rm -f /etc/systemd/system/paddock.service.d/20-data-mounts.conf
rmdir /etc/systemd/system/paddock.service.d 2>/dev/null || true # other drop-ins stay
