# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154 # .ci/run and its other part set the shared variables
#
# Part of .ci/run. The function prepare installs and downloads what the wanted stages need.

readonly staticcheck=honnef.co/go/tools/cmd/staticcheck@v0.8.2
readonly actionlint=github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
readonly apidiff=golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

# retry COMMAND... tries a download four times, within about a minute.
retry() {
	local pause
	for pause in 5 15 45; do
		if "$@"; then return 0; fi
		echo "trying again in $pause s: $*" >&2
		sleep "$pause"
	done
	"$@" || { echo ".ci/run: failed four times: $*" >&2; return 1; }
}

# install_packages installs Debian's packages. interop/run installs those of its suites outside the gate.
install_packages() {
	local missing=()
	command -v go >/dev/null || missing+=(golang-go)
	command -v git >/dev/null || missing+=(git)
	if wants lint; then
		command -v shellcheck >/dev/null || missing+=(shellcheck)
	fi
	if wants bench; then
		PATH=$PATH:/usr/sbin hash ip nft strace 2>/dev/null || missing+=(iproute2 nftables strace)
	fi
	if wants upgrade; then
		command -v ip >/dev/null || missing+=(iproute2)
	fi
	if wants rehearsal; then
		PATH=$PATH:/usr/sbin hash ip openssl unzip 2>/dev/null || missing+=(iproute2 openssl unzip)
	fi
	if wants s3; then
		command -v curl >/dev/null || missing+=(curl)
	fi
	if wants vm; then
		PATH=$PATH:/usr/sbin hash qemu-system-x86_64 qemu-aarch64 mmdebstrap debugfs ssh 2>/dev/null ||
			missing+=(qemu-system-x86 qemu-user mmdebstrap e2fsprogs openssh-client)
		/usr/bin/python3 -c 'import kazoo' 2>/dev/null || missing+=(python3-kazoo)
	fi
	if wants chart; then
		PATH=$PATH:/usr/sbin hash ip 2>/dev/null || missing+=(iproute2)
	fi
	if wants node; then
		PATH=$PATH:/usr/sbin hash ip nft 2>/dev/null || missing+=(iproute2 nftables)
	fi
	if wants kerberos; then
		PATH=$PATH:/usr/sbin hash krb5kdc kadmin.local kinit 2>/dev/null || missing+=(krb5-kdc krb5-admin-server krb5-user)
	fi
	if wants terminal; then
		command -v tmux >/dev/null || missing+=(tmux)
	fi
	if wants windows; then
		hash wine wineserver ld 2>/dev/null || missing+=(wine wine64 binutils)
	fi
	if wants browser site; then
		command -v "${CHROMIUM:-chromium}" >/dev/null || missing+=(chromium)
		[ -n "$(fc-list :lang=zh 2>/dev/null)" ] || missing+=(fontconfig fonts-noto-cjk fonts-inter fonts-dejavu-core)
	fi
	if [ ${#missing[@]} -gt 0 ]; then
		echo "installing ${missing[*]}"
		export DEBIAN_FRONTEND=noninteractive
		retry apt_install "${missing[@]}" >/dev/null
	fi
}

# apt_install PACKAGE... includes the update, which succeeds even if it could not fetch a list.
apt_install() {
	local sudo=()
	[ "$(id -u)" = 0 ] || sudo=(sudo)
	"${sudo[@]}" apt-get update -q && "${sudo[@]}" apt-get install -y -q --no-install-recommends "$@"
}

# fetch_for_tidy fetches what go mod tidy reads, which includes the tests of other modules. It tidies a copy.
fetch_for_tidy() {
	local copy
	copy=$(mktemp -d "$work/tidy.XXXXXX")
	cp go.mod "$copy"
	[ ! -e go.sum ] || cp go.sum "$copy"
	retry go mod tidy -modfile "$copy/go.mod"
}

fetch_modules() {
	if wants format vet staticcheck handover bench packages rehearsal vm node interop; then
		in_modules retry go mod download
	else
		retry go mod download
	fi
	if wants format; then in_modules fetch_for_tidy; fi
	if wants upgrade compat; then retry interop/earlier --fetch; fi
}

fetch_linters() {
	if cmp -s .ci/linters.txt "$linters/linters.txt"; then return; fi
	rm -rf "$linters"
	python3 -m venv "$linters"
	retry "$linters/bin/pip" install -q --disable-pip-version-check -r .ci/linters.txt
	cp .ci/linters.txt "$linters/"
}

# install_tools builds one after another, because simultaneous builds would each compile the standard library.
install_tools() {
	if wants staticcheck; then retry in_bulk go install "$staticcheck"; fi
	if wants compat; then retry in_bulk go install "$apidiff"; fi
	if wants lint; then retry in_bulk go install "$actionlint"; fi
}

# fetch downloads from all registries at once, so that no stage of the gate needs the network.
fetch() {
	start fetch_modules
	GOBIN=$work start install_tools
	if wants lint; then start fetch_linters; fi
	if wants scripts browser site; then start retry internal/test/browser/run fetch; fi
	if wants handover chart browser; then start retry interop/apache/server --fetch; fi
	await_background
}

prepare() {
	install_packages
	# An older Go fetches the one that go.mod names.
	[ "$(go env GOTOOLCHAIN)" != local ] || go version | grep -qE 'go1\.(2[7-9]|[3-9])' || export GOTOOLCHAIN=auto
	retry go version
	fetch
	printf '%-12s took %d s\n' downloads "$SECONDS" >>"$work/summary"
}
