#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# `build-image.sh DIR` writes root.img, kernel and initrd of a minimal Debian with systemd into DIR.
# DIR/key.pub may log in as root. The release and the mirror are those of this machine. It needs root.
set -euo pipefail
out=$1
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

apt-get update -q >/dev/null
# shellcheck disable=SC2016 # apt expands these
read -r suite mirror < <(apt-get indextargets --format '$(CODENAME) $(REPO_URI)' 'Label: Debian' 'Created-By: Packages' |
	sort -u | grep -v '^[a-z]*-')
INITRD=No mmdebstrap --variant=apt --dpkgopt=force-unsafe-io \
	--include=systemd-sysv,udev,dbus,kmod,linux-image-cloud-amd64,dropbear-bin,e2fsprogs,xfsprogs "$suite" "$root" "$mirror"
rm "$root/etc/dpkg/dpkg.cfg.d/99mmdebstrap" # the guest's dpkg must sync

echo vm >"$root/etc/hostname"
echo '127.0.0.1 localhost vm' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"
cat >"$root/etc/systemd/network/qemu.network" <<EOF
[Match]
Name=e*
[Network]
Address=10.0.2.15/24
LinkLocalAddressing=no
EOF

install -D -m 600 "$out/key.pub" "$root/root/.ssh/authorized_keys"
mkdir -p "$root/etc/dropbear"
chroot "$root" dropbearkey -t ed25519 -f /etc/dropbear/dropbear_ed25519_host_key >/dev/null
cat >"$root/etc/systemd/system/dropbear.service" <<EOF
[Service]
ExecStart=/usr/sbin/dropbear -Fs
KillMode=process
[Install]
WantedBy=multi-user.target
EOF
chroot "$root" systemctl enable dropbear systemd-networkd
# A clock step would fire every timer.
chroot "$root" systemctl mask timers.target e2scrub_reap.service getty@.service getty-static.service serial-getty@.service

# Each process is expensive under emulation, so leave out what the tests do not need.
find "$root/lib/systemd/system-generators" -type f ! -name systemd-fstab-generator -delete
find "$root"/lib/systemd/system/{sysinit,multi-user}.target.wants -type l \
	! -name '*journal*' ! -name '*udev*' ! -name dbus.service -delete
sed -i '/^ExecStart=/s/$/ --subsystem-match=block --subsystem-match=net/' "$root/lib/systemd/system/systemd-udev-trigger.service"
rm -r "$root/var/log/journal"
chroot "$root" systemd-machine-id-setup

echo MODULES=list >"$root/etc/initramfs-tools/conf.d/vm"
printf '%s\n' virtio_pci virtio_blk virtio_net virtio_rng ext4 >"$root/etc/initramfs-tools/modules"
chroot "$root" mkinitramfs -o /initrd "$(ls "$root/lib/modules")"
mv "$root/initrd" "$out/initrd"
cp "$root"/boot/vmlinuz-* "$out/kernel"
rm -f "$out/root.img"
mkfs.ext4 -q -d "$root" "$out/root.img" 4G
chmod a+r "$out"/{root.img,kernel,initrd}
