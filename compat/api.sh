#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Fails if the public Go packages are incompatible with the previous release's: `compat/api.sh [APIDIFF]`.
# APIDIFF is the path of golang.org/x/exp/cmd/apidiff. `.ci/run compat` installs it.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."
export CGO_ENABLED=0
apidiff=${1:-apidiff}
old=$(mktemp -d "${TMPDIR:-/tmp}/api.XXXXXX")
trap 'rm -rf "$old"' EXIT
commit=$(interop/earlier --commit)
git archive "$commit" | tar -x -C "$old"

# After release/rename.sh, the previous release has another module path, which would change every imported type.
was=$(sed -n 's/^module //p' "$old/go.mod")
module=$(go list -m)
if [ "$was" != "$module" ]; then
	go mod edit -C "$old" -module "$module"
	find "$old" -name '*.go' -exec sed -i "s|\"$was/|\"$module/|" {} +
fi

# changes DIRECTORY prints a package's incompatible changes.
changes() {
	(cd "$old" && "$apidiff" -w "$old/export" "./$1")
	"$apidiff" -incompatible "$old/export" "./$1" | sed "s|^- |$1.|"
}

directories=$(cd "$old" && find auth zk zktest -name '*.go' ! -name '*_test.go' | sed 's|/[^/]*$||' | sort -u |
	grep -vE '/(internal|testdata)(/|$)')
for directory in $directories; do
	changes "$directory"
done >"$old/changes"

# apidiff does not follow an alias into another package, so check the types of proto that have a public alias.
aliased=$(cd "$old" && grep -rhoP --include='*.go' '^(type |\t)[A-Z]\w* += proto\.\K\w+' auth zk zktest | paste -sd '|')
changes proto >"$old/proto-changes"
grep -E "^proto\.(\(\*)?($aliased)\b" "$old/proto-changes" >>"$old/changes" || true

# Only status 1 means that nothing is left. An invalid pattern gives 2.
status=0
grep -vE -f <(grep '^[^#]' compat/api-accepted.txt) "$old/changes" || status=$?
if [ "$status" != 1 ]; then
	echo "compat: these changes break programs; see compat/README.md#the-go-api" >&2
	exit 1
fi
echo "compat: the API of $(wc -w <<<"$directories") packages is compatible"
