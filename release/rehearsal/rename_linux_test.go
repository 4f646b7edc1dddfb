// SPDX-License-Identifier: Apache-2.0

package rehearsal

import "testing"

func TestRenameRefusesBadInput(t *testing.T) {
	const address, image = " git.example.com/team/paddock", " registry.example.com/team/paddock"
	dir := t.TempDir()
	sh(t, dir, `git clone -q -c user.name=test -c user.email=test@example.com -c commit.gpgSign=false "$1" .`, origin)
	type refusal struct{ name, setup, args, message string }
	cases := []refusal{
		{"no image", "", address, "usage"},
		{"URL", "", "https://git.example.com/team/paddock" + image, "invalid address"},
		{"no host", "", "team/paddock" + image, "invalid address"},
		{"trailing slash", "", address + "/" + image, "invalid address"},
		{"git suffix", "", address + ".git" + image, "invalid address"},
		{"major version", "", address + "/v2" + image, "invalid address"},
		{"no registry", "", address + " team/paddock", "invalid image"},
		{"tag", "", address + image + ":latest", "invalid image"},
		{"Docker Hub", "", address + " docker.io/team/paddock", "Docker Hub"},
		{"site without a scheme", "", address + image + " docs.example.com", "invalid site"},
		{"uppercase image", "", address + " registry.example.com/Team/paddock", "invalid image"},
	}
	if sh(t, dir, "go list -m") == "paddock" { // a renamed project is refused before these checks
		cases = append(cases,
			refusal{"dirty checkout", "echo >>README.md", address + image, "uncommitted changes"},
			refusal{"reworded page", "echo text >docs/operate/docker.md; git commit -qam reword", address + image, "no match"})
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			const state = "git status --porcelain; git diff"
			sh(t, dir, c.setup)
			before := sh(t, dir, state)
			fails(t, dir, "release/rename.sh "+c.args, c.message)
			equal(t, sh(t, dir, state), before)
		})
	}
}

func TestReadmeShowsPublishedInstalls(t *testing.T) {
	address := readRelease(t).address
	readme := sh(t, clone, "cat README.md")
	contains(t, readme, "\ngo install "+address+"/cmd/paddock@latest\n")
	contains(t, readme, "https://pkg.go.dev/"+address+"/zk")
	sh(t, clone, `grep "^docker run .* $IMAGE:[0-9]" README.md`)
	sh(t, clone, `grep "^helm install .* oci://${IMAGE%/*}/charts/paddock " README.md`)
}

func TestSecondRenameChangesNothing(t *testing.T) {
	readRelease(t)
	sh(t, clone, `release/rename.sh "$ADDRESS" "$IMAGE"`)
	fails(t, clone, `release/rename.sh "$ADDRESS-other" "$IMAGE"`, "already renamed")
	equal(t, sh(t, clone, "git status --porcelain"), "")
}

func TestRenamedClonePassesLint(t *testing.T) {
	equal(t, sh(t, clone, "git ls-files -z '*.go' | xargs -0 gofmt -l"), "")
	sh(t, clone, `for file in $(git ls-files '*go.mod'); do go mod edit -print "$file" | diff "$file" -; done`)
	sh(t, clone, "go test -vet=off ./internal/test/lint")
}

func TestPackagesHaveHomePage(t *testing.T) {
	home := "https://" + readRelease(t).address
	equal(t, sh(t, clone, "dpkg-deb --field dist/*amd64.deb Homepage"), home)
	contains(t, sh(t, clone, "unzip -p dist/*x86_64.whl '*/METADATA'"), "Home-page: "+home)
	contains(t, sh(t, clone, "helm show chart deploy/helm/paddock"), "home: "+home)
}
