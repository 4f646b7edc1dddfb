// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/zktest"
)

// TestImportFromGitURL runs the program of docs/develop/clients.md in an empty module, with
// the directive of docs/install.md. Git maps that URL to a local repository, and
// other modules come from the module cache, so the test needs no network.
func TestImportFromGitURL(t *testing.T) {
	needLongBuilds(t)
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	host, app := t.TempDir(), t.TempDir()
	repository := filepath.Join(host, "team", "paddock.git")
	copySources(t, repository)

	steps, err := parse(read(t, "docs/develop/clients.md"))
	must(t, err)
	program := steps[slices.IndexFunc(steps, func(s step) bool { return s.file == "app/main.go" })].text
	program = strings.ReplaceAll(program, "127.0.0.1:2181", zktest.Start(t).Addr())
	must(t, os.WriteFile(filepath.Join(app, "main.go"), []byte(program), 0o644))

	script := exec.Command("sh", "-ec", `
		cd "$1"
		git init -q -b main
		git add .
		git -c user.name=test -c user.email=test@example.com commit -q -m sources
		export PATH="$(go env GOROOT)/bin:$PATH" GOPROXY="file://$(go env GOMODCACHE)/cache/download" GOMODCACHE="$3"
		cd "$2"
		go mod init app
		go mod edit -require=paddock@v0.0.0
		echo "$4" >> go.mod
		go mod tidy
		go run .`,
		"sh", repository, app, t.TempDir(), regexp.MustCompile("replace paddock => git[^']+").FindString(read(t, "docs/install.md")))
	config := filepath.Join(host, "gitconfig")
	must(t, os.WriteFile(config, []byte(`
		[url "file://`+host+`/"] insteadOf = https://git.example.com/
		[protocol] allow = never
		[protocol "file"] allow = always`), 0o644))
	script.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+config, "GOPRIVATE=git.example.com", "GONOPROXY=", "GONOSUMDB=*",
		"GOFLAGS=-modcacherw "+os.Getenv("GOFLAGS"))
	if out, err := script.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "blue (version 0)\nNodeDataChanged /theme/colour\n") {
		t.Fatalf("%v\n%s", err, out)
	}
}

// copySources copies the module's Go files, without the tests, whose modules may not be in the cache.
func copySources(t *testing.T, to string) {
	must(t, fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == ".git" || d.Name() == "testdata"):
			return fs.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(to, name), 0o755)
		case d.Name() == "go.mod" || strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
			return os.WriteFile(filepath.Join(to, name), []byte(read(t, name)), 0o644)
		}
		return nil
	}))
}
