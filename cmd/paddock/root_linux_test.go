// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/testport"
)

const serversUser = 54321

// A sharedHost has the directory home of the server's user, and in it the data of a stopped server.
type sharedHost struct {
	*testing.T
	dir string
	env []string // added to the environment of commands
}

func newSharedHost(t *testing.T) sharedHost {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	dir, err := os.MkdirTemp("", "paddock-root-") // other users cannot enter t.TempDir
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o755))
	h := sharedHost{T: t, dir: dir}
	must(t, os.CopyFS(h.path("home/data"), os.DirFS("../../internal/data/storage/testdata/rolled-standalone/data")))
	keys := "dataDir=" + h.path("home/out/new") + "\nclientPort=2181\n"
	must(t, os.WriteFile(h.path("home/zoo.cfg"), []byte(keys), 0o644))
	h.giveAll("home", serversUser)
	return h
}

func (h sharedHost) path(name string) string { return filepath.Join(h.dir, name) }

func (h sharedHost) giveAll(dir string, uid int) {
	must(h, filepath.WalkDir(h.path(dir), func(name string, _ fs.DirEntry, _ error) error {
		return os.Lchown(name, uid, uid)
	}))
}

// run runs the program in home as a user, and expects an exit status and a text.
func (h sharedHost) run(uid uint32, line string, status int, text string) {
	h.Helper()
	cmd := paddock(strings.Fields(line)...)
	cmd.Env = append(cmd.Environ(), h.env...)
	program, err := os.Open(cmd.Path)
	must(h, err)
	defer program.Close()
	cmd.Path, cmd.ExtraFiles = "/proc/self/fd/3", []*os.File{program}
	cmd.Dir, cmd.SysProcAttr = h.path("home"), &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
	out, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != status || !strings.Contains(string(out), text) {
		h.Errorf("%s, as user %d: status %d, want %d and %q\n%s", line, uid, got, status, text, out)
	}
}

func (h sharedHost) wantAllOfTheUser() {
	h.Helper()
	must(h, filepath.WalkDir(h.path("home"), func(name string, entry fs.DirEntry, err error) error {
		must(h, err)
		info, err := entry.Info()
		must(h, err)
		if stat := info.Sys().(*syscall.Stat_t); stat.Uid != serversUser || stat.Gid != serversUser {
			h.Errorf("%s belongs to %d:%d", name, stat.Uid, stat.Gid)
		}
		return nil
	}))
}

// writingCommands write below the directory out.
var writingCommands = []string{
	"backup --from data --uncommitted out/single",
	"backup --from data --uncommitted out/chains --keep-for 7d",
	"restore --from data --to out/restored,out/logs",
	"snapshot chop data --at 0x10 --output out/chopped",
	"snapshot repair data --output out/repaired",
	"log chop data/version-2/log.1 --at 0x5 --output out/chopped.log",
	"log repair data/version-2/log.1 --output out/repaired.log",
	"server initialize zoo.cfg --myid 1",
}

func TestRootLeavesNoTrap(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.Mkdir(h.path("home/out"), 0o700))
	h.giveAll("home", serversUser)
	for _, line := range writingCommands {
		h.run(0, line, 0, "")
	}
	h.wantAllOfTheUser()
	for _, line := range writingCommands[:3] {
		h.run(serversUser, line, 0, "")
	}

	h.giveAll("home/out/chains", 0) // as after sudo cp
	h.run(serversUser, writingCommands[1], 1, "out/chains belongs to user 0 and has mode 07")
}

func TestBackupToRootsDirectory(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.Mkdir(h.path("backup"), 0o755))
	h.run(serversUser, "backup --from data --uncommitted ../backup", 1, "make ../backup writable for this user")
}

func TestLookupAsAnotherUser(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.MkdirAll(h.path("etc/zookeeper"), 0o755))
	must(t, os.WriteFile(h.path("etc/zookeeper/zoo.cfg"), []byte("dataDir="+h.path("home/data")), 0o644))
	must(t, os.Chmod(h.path("home/data"), 0o700))
	h.env = []string{etcVariable + "=" + h.path("etc"), "HOME=" + h.path("other")}
	h.run(serversUser+1, "history /", 2, "cannot read the files of the local server\n")
	h.run(serversUser+1, "history /", 2,
		"permission denied; run the command as root or the server's user\nTo use a different server, pass --from.\n")
}

func TestRootLeavesNoTrapInAGroupsTarget(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.Mkdir(h.path("home/shared"), 0o700))
	must(t, os.Chown(h.path("home/shared"), 0, serversUser))
	must(t, os.Chmod(h.path("home/shared"), 0o770))
	const backup = "backup --from data --uncommitted shared --keep-for 7d"
	h.run(serversUser, backup, 0, "")
	manifests, _ := filepath.Glob(h.path("home/shared/*/backup.json"))
	must(t, os.WriteFile(manifests[0], nil, 0o600)) // so that root begins a chain
	h.run(0, backup, 0, "shared/000002-")
	h.run(serversUser, backup, 0, "shared/000002-")

	must(t, os.Chmod(h.path("home/shared"), 0o777)) // now the lock may be anybody's
	manifests, _ = filepath.Glob(h.path("home/shared/000002-*/backup.json"))
	must(t, os.WriteFile(manifests[0], nil, 0o600))
	h.run(0, backup, 0, "shared/000003-")
	h.run(serversUser, "backup verify shared", 1, "permission denied")
}

func TestRootFollowsNoLinkOfTheUser(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.Mkdir(h.path("etc"), 0o755))
	must(t, os.Symlink("../etc", h.path("home/out")))
	h.giveAll("home", serversUser)
	for _, line := range writingCommands {
		status := 1
		if strings.Contains(line, "--output") {
			status = 2
		}
		h.run(0, line, status, "out is a link to ../etc, but user 54321")
	}
	if written, _ := os.ReadDir(h.path("etc")); len(written) > 0 {
		t.Errorf("root has written %v", written)
	}
}

// The link of the logs is root's, and leads to a directory of root's.
func TestServerOfRootLeavesNoTrap(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.Mkdir(h.path("disk"), 0o755))
	must(t, os.Symlink("../disk", h.path("home/logs")))
	cmd := paddock("server", "--data-dir", h.path("home/new"), "--set", "dataLogDir="+h.path("home/logs"),
		"--set", "admin.enableServer=false", "--set", "clientPortAddress=127.0.0.1",
		"--set", fmt.Sprint("clientPort=", testport.Free(t)))
	p, _ := startLogged(t, cmd, "msg=serving")
	if status := p.Stop(t, syscall.SIGTERM); status != 0 {
		t.Errorf("exit status %d", status)
	}
	must(t, os.Remove(h.path("home/logs")))
	h.wantAllOfTheUser()
}

// The server's data lies behind a link of root's, and its log behind the user's link to standard output.
func TestServerOfRootInALinkedInstallation(t *testing.T) {
	h := newSharedHost(t)
	must(t, os.Symlink("/dev/stdout", h.path("home/audit.log")))
	h.giveAll("home", serversUser)
	must(t, os.Mkdir(h.path("disk"), 0o755))
	must(t, os.Symlink("../disk", h.path("home/linked")))
	adminPort := testport.Free(t)
	cmd := paddock("server", "--data-dir", h.path("home/linked"), "--set", "clientPortAddress=127.0.0.1",
		"--set", fmt.Sprint("clientPort=", testport.Free(t)), "--set", fmt.Sprint("admin.serverPort=", adminPort),
		"--set", "audit.enable=true", "--set", "auditlog.file="+h.path("home/audit.log"))
	_, log := startLogged(t, cmd, "msg=serving")
	log.Await(t, "serverStart")
	h.run(0, fmt.Sprint("admin set maxClientCnxns=70 --admin 127.0.0.1:", adminPort), 0, "")
}
