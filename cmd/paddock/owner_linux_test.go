// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// The image switches restore off by a default, which holds for the network. A key that is set holds for all.
func TestTheOwnerInAContainer(t *testing.T) {
	for extra, want := range map[string]struct{ set, restore int }{
		"":                            {0, 0},
		"admin.restore.enabled=false": {1, 1},
		"admin.control.enabled=false": {1, 0},
	} {
		t.Run(extra, func(t *testing.T) {
			t.Parallel()
			port := fmt.Sprint(testport.Free(t))
			b := newBox(t, "ZOO_PORT_NUMBER="+port, "ALLOW_ANONYMOUS_LOGIN=yes", "ZOO_CFG_EXTRA=preAllocSize=0 admin.operators= "+extra)
			b.start("paddock", "container")
			servertest.Await(t, "the admin server", func() bool { return strings.Contains(b.log(), "admin server started") })
			c := servertest.Connect(t, "127.0.0.1:"+port)
			must(t, c.AddAuth(t.Context(), "digest", []byte("ann:secret")))
			_, err := c.Create(t.Context(), "/closed", nil, zk.CreatorAllACL, 0)
			must(t, err)
			b.expect(0, "MEMORY", "paddock", "top", "--interval", "100ms", "127.0.0.1:"+port)
			b.expect(want.set, "", "paddock", "admin", "set", "enforceQuota=true", "--admin", b.admin)
			b.expect(want.restore, "", "paddock", "restore", "--from", b.dir+"/zoo.cfg", "--admin", b.admin)
		})
	}
}

// Three users run the program: the server's, root, and another one who may even write to the server's directory.
func TestOnlyRootAndTheServersUserAreOwners(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	dir, err := os.MkdirTemp("/tmp", "paddock-owner-") // other users cannot enter t.TempDir, and perhaps not TMPDIR
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o777))
	program, err := os.Open(paddock().Path)
	must(t, err)
	defer program.Close()
	as := func(uid uint32, args ...string) *exec.Cmd {
		cmd := paddock(args...)
		cmd.Path, cmd.ExtraFiles = "/proc/self/fd/3", []*os.File{program} // nor the directory of the test's program
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
		cmd.Env = append(cmd.Environ(), "TMPDIR="+dir)
		return cmd
	}
	const serversUser, otherUser = 4321, 4322
	var log servertest.Log
	server := as(serversUser, "server", "--data-dir", dir+"/data", "--port", "0", "--set", "admin.serverPort=0",
		"--set", "4lw.commands.whitelist=srvr", "--set", "preAllocSize=0")
	server.Stderr = &log
	must(t, server.Start())
	defer server.Wait()
	defer server.Process.Kill()
	log.Await(t, "msg=serving")
	found := regexp.MustCompile(`(?s)url=(\S+).*msg=serving address=(\S+)`).FindStringSubmatch(log.String())
	admin, addr := found[1], found[2]
	_, err = servertest.Connect(t, addr).Create(t.Context(), "/version", nil, zk.ReadACL, 0)
	must(t, err)

	expect := func(uid uint32, pattern string, args ...string) {
		t.Helper()
		if out, _ := as(uid, args...).CombinedOutput(); !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("user %d: %s does not print %s:\n%s", uid, args, pattern, out)
		}
	}
	set := []string{"admin", "set", "maxCnxns=9", "--admin", admin}
	top := []string{"top", "--interval", "100ms", addr}
	restore := []string{"restore", "--from", dir + "/data", "--admin", admin}
	expect(otherUser, "Not authorized(?s).*run the command as root.*cannot create a file in", set...)
	expect(otherUser, "permission denied; run the command as the server's user", restore...)
	must(t, exec.Command("chmod", "-R", "o+r", dir+"/data/version-2").Run())
	expect(otherUser, "403 Forbidden.*run the command as root", restore...)
	must(t, os.Chmod(filepath.Join(dir, "data/version-2"), 0o777))
	expect(otherUser, "Not authorized", set...)
	expect(otherUser, "add tops to", top...)
	for _, uid := range []uint32{0, serversUser} {
		expect(uid, "maxCnxns=9 +change_settings", set...)
		expect(uid, "MEMORY", top...)
	}
	if left, _ := filepath.Glob(dir + "/data/version-2/.paddock.owner*"); left != nil {
		t.Errorf("the commands have left %v", left)
	}
	expect(0, "restored=", restore...)
}
