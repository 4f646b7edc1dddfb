#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Builds the packages, installs them and runs them: `release/test.sh [FLAGS OF go test]`.
# It needs Debian, and root or sudo, and installs missing tools with apt-get, and Compose, mdBook and
# SeaweedFS with micromamba.
# Its builds are those of `-allow-old-go -vulndb off`, so they work with any Go and without a network.
#
# PADDOCK_TARGETS lists the targets to build besides this machine's, or is "all" (default: windows/amd64).
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")"
# shellcheck source=.ci/variables.sh
source ../.ci/variables.sh
[ "$(id -u)" = 0 ] || exec sudo --preserve-env=PADDOCK_TARGETS,GOPROXY,GOTOOLCHAIN env "PATH=$PATH" ./test.sh "$@"

readonly cache=${XDG_CACHE_HOME:-$HOME/.cache}/paddock-packages validator=1.37.0 compose=5.5.1
readonly docker=$cache/docker-$compose
export PATH=$docker/usr/bin:$docker/usr/sbin:$docker/bin:$PATH:/usr/sbin:$cache/$validator/bin PADDOCK_DEBIAN=$cache/bookworm

if ! hash curl debootstrap rpm umoci ip iptables man unzip 2>/dev/null || ! python3 -c 'import ensurepip' 2>/dev/null; then
	apt-get update -q >/dev/null
	DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
		curl debootstrap rpm umoci iproute2 iptables man-db unzip python3-venv libdevmapper1.02.1 libseccomp2 >/dev/null
fi
if [ ! -x "$cache/$validator/bin/kubernetes-validate" ]; then
	python3 -m venv "$cache/$validator"
	"$cache/$validator/bin/pip" install -q --disable-pip-version-check "kubernetes-validate==$validator"
fi
if [ ! -d "$PADDOCK_DEBIAN" ]; then
	rm -rf "$PADDOCK_DEBIAN.new"
	# The namespace takes debootstrap's mounts with it, even after a failure.
	unshare --mount debootstrap --variant=minbase --include=systemd bookworm "$PADDOCK_DEBIAN.new" | tail -n 1
	mv "$PADDOCK_DEBIAN.new" "$PADDOCK_DEBIAN"
fi
if [ ! -e "$docker/done" ]; then
	rm -rf "$docker"
	micromamba create -y -q -p "$docker" --override-channels -c conda-forge "docker-compose=$compose"
	# Installed, the packages would start an engine for the whole machine.
	apt-get update -q >/dev/null
	(cd "$docker" && apt-get download -q docker.io containerd runc >/dev/null && for deb in ./*.deb; do dpkg -x "$deb" .; done)
	touch "$docker/done"
fi
../.ci/s3 --fetch
go mod download -C ..
go test -count=1 -timeout 1h "$@" .
