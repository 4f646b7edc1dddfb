// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const installPage = repository + "/docs/install.md"

// quickStart runs the README's quick start with the paddock in the directory bin, in a scratch directory and on the usual
// ports. A prefix names a program that runs the test, such as nsenter.
func quickStart(t *testing.T, bin string, prefix ...string) {
	contains(t, run(t, bin+"/paddock", "version"), "paddock "+version(t)+" ")
	args := append(prefix, "go", "test", "-C", repository, "-vet=off", "-count=1", "-v", "-run=^TestQuickStart$",
		"./internal/test/manual")
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(cmd.Environ(), "PADDOCK_INSTALLED="+bin)
	contains(t, succeed(t, cmd), "--- PASS: TestQuickStart ")
}

// wrapper returns a directory whose paddock runs a command with its arguments.
func wrapper(t *testing.T, command string) (bin string) {
	bin = t.TempDir()
	must(t, os.WriteFile(bin+"/paddock", fmt.Appendf(nil, "#!/bin/sh\nexec %s \"$@\"\n", command), 0o755))
	return bin
}

// printed returns the first group of a pattern in the page on installing.
func printed(t *testing.T, pattern string) string {
	m := regexp.MustCompile(pattern).FindStringSubmatch(read(t, installPage))
	if m == nil {
		t.Fatalf("%s has no %s", installPage, pattern)
	}
	return m[1]
}

func TestQuickStartFromWheel(t *testing.T) {
	quickStart(t, installWheel(t)+"/bin")
}

func TestQuickStartFromDeb(t *testing.T) {
	r := freshDebian(t)
	r.install(t, "deb")
	r.shell(t, "useradd --create-home reader")
	const asReader = "chroot --userspec=reader:reader %s env -i -C /home/reader HOME=/home/reader PATH=/usr/bin paddock"
	quickStart(t, wrapper(t, fmt.Sprintf(asReader, r.dir)))
}

func TestQuickStartFromImage(t *testing.T) {
	network := fmt.Sprintf("--net=/proc/%d/ns/net", startDocker(t))
	quickStart(t, wrapper(t, printed(t, `alias paddock='(.+)'`)), "nsenter", network)
}

// The clone has the last commit, without the changes of the work tree.
func TestQuickStartFromGitURL(t *testing.T) {
	dir := t.TempDir()
	top, err := filepath.Abs(repository)
	must(t, err)
	run(t, "git", "init", "-q", "--bare", "-b", "main", dir+"/paddock.git")
	// Under sudo, the repository is another user's.
	run(t, "git", "-c", "safe.directory=*", "-C", top, "push", "-q", dir+"/paddock.git", "HEAD:refs/heads/main")
	script := strings.Replace(printed(t, "(?s)(git clone .*?)```"), printed(t, `git clone (\S+)`), "file://"+dir+"/paddock.git", 1)
	install := exec.Command("sh", "-ec", script+"rm -rf paddock")
	install.Dir = t.TempDir()
	install.Env = append(install.Environ(), "GOBIN="+dir+"/bin")
	succeed(t, install)
	quickStart(t, dir+"/bin")
}
