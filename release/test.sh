#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Builds the packages, installs them and runs them: `release/test.sh [FLAGS OF go test]`.
# It needs Debian, and root or sudo, and installs missing tools with apt-get.
# Its builds are those of `-allow-old-go -vulndb off`, so they work with any Go and without a network.
#
# PADDOCK_TARGETS lists the targets to build besides this machine's, or is "all" (default: windows/amd64).
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")"
[ "$(id -u)" = 0 ] || exec sudo --preserve-env=PADDOCK_TARGETS,GOPROXY,GOTOOLCHAIN env "PATH=$PATH" ./test.sh "$@"

readonly cache=${XDG_CACHE_HOME:-$HOME/.cache}/paddock-packages validator=1.37.0
export PATH=$PATH:/usr/sbin:$cache/$validator/bin PADDOCK_DEBIAN=$cache/bookworm

if ! hash debootstrap rpm umoci ip man unzip 2>/dev/null || ! python3 -c 'import ensurepip' 2>/dev/null; then
	apt-get update -q >/dev/null
	DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends \
		debootstrap rpm umoci iproute2 man-db unzip python3-venv >/dev/null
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
go mod download -C ..
go test -count=1 -timeout 30m "$@" .
