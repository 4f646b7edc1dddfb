#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Rewrites the checkout for the project's public address: `release/rename.sh ADDRESS IMAGE [SITE]`.
# It needs git, Go and Perl, uses no network and commits nothing. See docs/internals/releasing.md.
#
# shellcheck disable=SC2016 # Perl expands the variables in the substitutions.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."
export LC_ALL=C # so that [a-z] matches only lowercase letters
readonly chart=deploy/helm/paddock

fail() {
	echo "rename.sh: $*" >&2
	exit 1
}

check_names() {
	local label='[a-z0-9]+(-+[a-z0-9]+)*'
	local host="($label\\.)+[a-z]+" element='[A-Za-z0-9]+([._-]+[A-Za-z0-9]+)*'
	[[ $address =~ ^$host(/$element)+$ && $address != *.git ]] ||
		fail "invalid address '$address': want HOST/PATH without a scheme, port or .git, such as git.example.com/team/paddock"
	[[ ! $address =~ /(internal|vendor)(/|$)|/v[0-9.]+$ ]] ||
		fail "invalid address '$address': internal, vendor and a version suffix have special meanings in Go"
	# The version check finds image tags by the last element.
	[[ $image =~ ^$host(/$label([._]$label)*)*/paddock$ ]] ||
		fail "invalid image '$image': want HOST/PATH/paddock in lowercase without a port or tag, such as registry.example.com/team/paddock"
	[[ ! $image =~ ^([^/]*\.)?docker\.(io|com)/ ]] ||
		fail "invalid image '$image': Docker Hub does not allow nested names, which the chart needs"
	[[ -z $site || $site =~ ^https://[A-Za-z0-9./_-]+$ ]] ||
		fail "invalid site '$site': want a URL such as https://docs.example.com/paddock/"
}

# edit PATTERN REPLACEMENT PATHSPEC... applies a Perl substitution to whole files. It fails if nothing
# matches, so that a reworded page cannot silently keep the old name.
edit() {
	git grep -Ilz '' -- "${@:3}" ':!release/rename.sh' | perl -e '
		my ($address, $image, $charts, $site, $version) = @ENV{qw(address image charts site version)};
		@ARGV = split /\0/, <STDIN> or exit 1;
		($^I, $/) = ("", undef);
		while (<<>>) {
			$count += s~'"$1~$2"'~gm;
			print;
		}
		exit !$count' || fail "no match for '$1' in ${*:3}: update this script"
}

rename_module() {
	# This matches paddock/ at the start of a word or after a variadic "...", but not inside a longer path.
	# The chart's annotation keys look like import paths, but running pods carry them.
	edit '(?:(?<![\w/.-])|(?<=\.\.\.))paddock/' '$address/' . ':!deploy' ':!CHANGELOG.md' ':!docs/internals/releasing.md'
	edit '(?<=\s)paddock(?=\s)' '$address' '*go.mod'
	edit '-(require|replace)="?\Kpaddock(?=[\@=])' '$address' docs interop
	edit '\bmodule +(!?= ")?\Kpaddock(?=["\\])' '$address' '*.go'
	edit 'homePage += \K""' '"https://$address"' release/names.go
	rm internal/test/manual/import_test.go # it tests a replace directive that the manual no longer needs
}

rename_image() {
	edit 'imageName += \K"paddock"' '"$image"' release/names.go internal/test/kubelab
	edit '(?<![\w/.-])paddock(?=:\d+\.\d+\.\d+)' '$image' deploy docs README.md
	edit ' # replace with its name in your registry' '' deploy/kubernetes
	edit '^annotations:\n' 'home: https://$address\nsources: ["https://$address"]\n$&  image: $image\n' $chart/Chart.yaml
	edit '^(?=  repository: paddock$)' '  # If no registry is set, "paddock" means $image.\n' $chart/values.yaml
}

update_readme() {
	version=$(sed -n 's/^appVersion: //p' $chart/Chart.yaml)
	export version
	edit '^Clone this repository and start' 'Download a [package](https://$address/releases), or use Go, [Docker](docs/operate/docker.md) or [Helm](docs/operate/kubernetes.md):

<!-- not run: it needs the published release -->
```sh
go install $address/cmd/paddock\@latest
docker run -d -p 127.0.0.1:2181:2181 -v zk-data:/data -v zk-datalog:/datalog $image:$version
helm install shop $charts/paddock --version $version --set admin.operatorsOnly=true --wait
```

The steps below need no installation. In a clone, start' README.md
	edit 'If you installed \Ka package' 'paddock' README.md
	edit '^\[Why paddock\]\S* \K' '· [Go reference](https://pkg.go.dev/$address/zk) ' README.md
	[ -z "$site" ] || edit '^(?=\[Why paddock\])' '[Documentation]($site) · ' README.md
}

update_manual() {
	edit '\[安装包\]\(\K[^)]*' 'https://$address/releases' docs/zh-CN.md
	edit 'There are no public downloads yet.*' 'Download packages from the [releases page](https://$address/releases).' docs/install.md
	edit 'Substitute your repository.s URL:' 'Run `CGO_ENABLED=0 go install $address/cmd/paddock\@latest`, or build from a clone:' docs/install.md
	edit '^git clone \K.*' 'https://$address.git paddock' docs/install.md
	edit '^### From another module\n\n\K(?s:.*?)(?=\n\n##)' \
		'To use the [Go client](develop/clients.md#the-go-client) in your module, run `go get $address/zk\@latest`.' docs/install.md
	edit '\[load it\]\(operate/docker\.md\) and ' '' docs/install.md
	edit '^Point a `replace` directive.*' 'Add the client with `go get $address/zk\@latest`, or point a `replace` directive at a clone:' docs/develop/clients.md
	edit '^Set up the module next to' 'Run `go get $address/zktest\@latest` in your module, or set up a module next to' docs/develop/zktest.md
	edit '^The image is not published.*then start' 'Start' docs/operate/docker.md
	edit '^go run -C release .*\ndocker load .*\n' '' docs/operate/docker.md
	edit ' Push\s\[the image\].*then install:' ' To install it:' docs/operate/kubernetes.md
	edit ' --set image\.registry=registry\.example' '' docs/operate/kubernetes.md
	edit 'Set your image\sin `statefulset\.yaml` and run' 'Run' docs/operate/kubernetes.md
	edit 'image\.registry=\Kregistry\.example(.*)image\.tag=\S+' '""$1image.tag=""' docs/start/migration-helm.md
	edit 'file://\.\./paddock' '$charts' docs/start/migration-helm.md
	edit '^helm \w+ \w+ \Kdeploy/helm' '$charts' docs
}

update_changelog() {
	# This matches the newest release's heading and summary, up to the blank line before the next heading.
	local summary='\A(?>(?s:.*?^## .*?)(?=\n##))'
	# Add the heading unless the newest release has it, and then put the steps first.
	grep -qx '### Upgrade notes' <<<"$(awk '/^## / { releases++ } releases == 1' CHANGELOG.md)" ||
		edit "$summary"'\K' '\n### Upgrade notes\n\n' CHANGELOG.md
	edit '\A(?s:.*?)^### Upgrade notes\n\n\K' \
		'- [ ] **The Go module is now `$address`.** Change imports such as `paddock/zk` to `$address/zk`, and remove the `replace` directive.
- [ ] Allow pulls of `$image`, which the chart and the manifests now use by default.\n\n' CHANGELOG.md
}

[[ $# = [23] ]] || fail "usage: release/rename.sh ADDRESS IMAGE [SITE]"
export address=$1 image=$2 charts=oci://${2%/*}/charts site=${3-}
if [[ -z $site && $address =~ ^github\.com/([^/]+)/([^/]+)$ ]]; then
	site=https://${BASH_REMATCH[1]}.github.io/${BASH_REMATCH[2]}/ # where the release workflow publishes it
fi
check_names

module=$(sed -n 's/^module //p' go.mod)
if [ "$module" != paddock ]; then
	current="$module $(sed -n 's/^  image: //p' $chart/Chart.yaml)"
	[ "$current" = "$address $image" ] || fail "the checkout is already renamed to $current: revert that first, with git restore . or git revert"
	echo "The checkout already has these names."
	exit
fi
changes=$(git status --porcelain)
[ -z "$changes" ] || fail "the checkout has uncommitted changes: commit or stash them first"
hash go gofmt perl

trap 'git checkout -q -- .' EXIT # the checkout was clean, so this reverts only a partial rewrite
rename_module
rename_image
update_readme
update_manual
update_changelog
git diff -z --name-only --diff-filter=M -- '*.go' | xargs -0 gofmt -w
git diff -z --name-only -- '*go.mod' | xargs -0 -n 1 go mod edit -fmt
trap - EXIT

echo "Renamed the module to $address and the image to $image. Review the changes and commit them."
echo "Existing importers must change their imports, such as paddock/zk to $address/zk. CHANGELOG.md now says so."
