// SPDX-License-Identifier: Apache-2.0

package userdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const alice, alicesGroup, bob = 54321, 54322, 54323

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func makeDir(t *testing.T, name string, uid, gid int, mode uint32) {
	must(t, os.Mkdir(name, 0o700))
	must(t, os.Chown(name, uid, gid))
	must(t, unix.Chmod(name, mode))
}

func makeLink(t *testing.T, target, name string, uid int) {
	must(t, os.Symlink(target, name))
	must(t, os.Lchown(name, uid, uid))
}

// enterHost changes to a directory in which home is alice's, and etc is root's and has a secret.
func enterHost(t *testing.T) {
	t.Chdir(t.TempDir())
	if os.Geteuid() != 0 || os.Chown(".", alice, 0) != nil {
		t.Skip("needs root, for two users")
	}
	must(t, os.Chown(".", 0, 0))
	must(t, os.Chmod(".", 0o755))
	makeDir(t, "home", alice, alicesGroup, 0o755)
	makeDir(t, "etc", 0, 0, 0o755)
	must(t, os.WriteFile("etc/secret", []byte("secret"), 0o600))
}

// describe returns all that a write can change below dir.
func describe(t *testing.T, dir string) (text string) {
	must(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		must(t, err)
		var s unix.Stat_t
		err = unix.Lstat(name, &s)
		text += fmt.Sprintln(name, s.Uid, s.Gid, s.Size, s.Mtim)
		return err
	}))
	return text
}

func wantOwner(t *testing.T, uid uint32, names ...string) {
	t.Helper()
	for _, name := range names {
		var stat unix.Stat_t
		if err := unix.Stat(name, &stat); err != nil || stat.Uid != uid {
			t.Errorf("%s belongs to user %d, want %d (%v)", name, stat.Uid, uid, err)
		}
	}
}

func open(name string, flag int) error {
	f, err := OpenFile(name, flag, 0o644)
	if err != nil {
		return err
	}
	return f.Close()
}

// calls change the directory dir, which has a file with the name secret.
var calls = map[string]func(dir string) error{
	"create":     func(dir string) error { return WriteFile(dir+"/new", nil, 0o600) },
	"overwrite":  func(dir string) error { return WriteFile(dir+"/secret", nil, 0o600) },
	"open":       func(dir string) error { return open(dir+"/secret", os.O_RDWR) },
	"copy":       func(dir string) error { return open(dir+"/secret", ForCopy) },
	"mkdir":      func(dir string) error { return MkdirAll(dir+"/a/b/", 0o700) },
	"rename out": func(dir string) error { return Rename(dir+"/secret", "home/loot") },
	"rename in":  func(dir string) error { return Rename("home/own", dir+"/secret") },
	"link":       func(dir string) error { return Writer{}.Link(dir+"/secret", "home/loot") },
	"remove":     func(dir string) error { return Remove(dir + "/secret") },
	"remove all": func(dir string) error { return RemoveAll(dir + "/secret") },
	"set time":   func(dir string) error { return SetTime(dir+"/secret", time.Unix(1, 0)) },
	"root":       fillRoot,
}

func fillRoot(dir string) error {
	r, err := OpenRoot(dir)
	if err != nil {
		return err
	}
	defer r.Close()
	return errors.Join(r.NewDir("d"), r.NewFile("d/f", nil))
}

func TestRootCreatesForTheUserOfItsDirectory(t *testing.T) {
	enterHost(t)
	must(t, fillRoot("home"))
	wantOwner(t, alice, "home/d", "home/d/f")
}

// An export has the values of znodes that only some users may read.
func TestRootCreatesPrivateFiles(t *testing.T) {
	defer unix.Umask(unix.Umask(0))
	dir := t.TempDir()
	must(t, fillRoot(dir))
	for name, want := range map[string]fs.FileMode{"d": 0o700, "d/f": 0o600} {
		info, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has the mode %v, want %v", name, got, want)
		}
	}
}

func TestEveryCallChecksLinks(t *testing.T) {
	for name, call := range calls {
		t.Run(name, func(t *testing.T) {
			enterHost(t)
			must(t, WriteFile("home/own", nil, 0o600))
			makeLink(t, "../etc", "home/trap", alice)
			before := describe(t, "etc")
			if err := call("home/trap"); !errors.Is(err, ErrUnsafe) || describe(t, "etc") != before {
				t.Errorf("got %v, and etc has\n%s", err, describe(t, "etc"))
			}
			makeDir(t, "disk", alice, alicesGroup, 0o700)
			must(t, WriteFile("disk/secret", nil, 0o600))
			makeLink(t, "../disk", "home/disk", alice)
			must(t, call("home/disk"))
		})
	}
}

func TestWhichLinksAreFollowed(t *testing.T) {
	for name, c := range map[string]struct {
		link, target string
		linkUser     int
		write        string
		followed     bool
		owner        uint32
	}{
		"to root's file":                {"home/l", "../etc/secret", alice, "home/l", false, 0},
		"to a missing file":             {"home/l", "../etc/new", alice, "home/l", false, 0},
		"root's, in a user's directory": {"home/l", "../etc", 0, "home/l/new", false, 0},
		"to another user":               {"home/l", "../bob", alice, "home/l/new", false, 0},
		"behind a closed directory":     {"home/l", "../closed/open", alice, "home/l/new", false, 0},
		"through a link of root's":      {"home/l", "../config", alice, "home/l/new", false, 0},
		"in a shared directory":         {"tmp/l", "../etc", bob, "tmp/l/new", false, 0},
		"into /proc":                    {"home/l", "/proc/self/fd/1", alice, "home/l", false, 0},
		"to her group's directory":      {"home/l", "../team", alice, "home/l/new", true, alice},
		"to /dev/null":                  {"home/l", "/dev/null", alice, "home/l", true, 0},
		"root's, to a user's directory": {"etc/l", "../home", 0, "etc/l/new", true, alice},
		"in root's directory":           {"etc/l", ".", alice, "etc/l/new", true, 0},
		"up from a link":                {"etc/l", "../closed/open", 0, "etc/l/../new", true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			enterHost(t)
			makeDir(t, "bob", bob, bob, 0o755)
			makeDir(t, "closed", 0, 0, 0o700)
			makeDir(t, "closed/open", 0, 0, 0o777)
			makeDir(t, "team", 0, alicesGroup, 0o770)
			makeDir(t, "tmp", 0, 0, 0o1777)
			makeLink(t, "etc", "config", 0)
			makeLink(t, c.target, c.link, c.linkUser)
			before := describe(t, ".")
			err := WriteFile(c.write, nil, 0o600)
			if c.followed {
				must(t, err)
				wantOwner(t, c.owner, c.write)
			} else if !errors.Is(err, ErrUnsafe) || describe(t, ".") != before {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestServerFollowsOnlyRootsLinks(t *testing.T) {
	enterHost(t)
	TrustRootsLinks()
	defer trustsRootsLinks.Store(false)
	makeLink(t, "../etc", "home/roots", 0)
	makeLink(t, "../etc", "home/hers", alice)
	must(t, WriteFile("home/roots/new", nil, 0o600))
	wantOwner(t, 0, "etc/new")
	if err := WriteFile("home/hers/new", nil, 0o600); !errors.Is(err, ErrUnsafe) {
		t.Errorf("got %v", err)
	}
}

func TestStickyDirectoryProtectsOthersFiles(t *testing.T) {
	enterHost(t)
	must(t, unix.Chmod("etc", 0o1777))
	makeLink(t, "../etc", "home/l", alice)
	if err := Remove("home/l/secret"); !errors.Is(err, ErrUnsafe) {
		t.Errorf("got %v", err)
	}
}

func TestHardLinkIsNotWritten(t *testing.T) {
	enterHost(t)
	must(t, os.Link("etc/secret", "home/lock"))
	before := describe(t, "etc")
	if err := WriteFile("home/lock", nil, 0o600); !errors.Is(err, ErrUnsafe) || describe(t, "etc") != before {
		t.Errorf("got %v", err)
	}
}

func TestOwners(t *testing.T) {
	enterHost(t)
	must(t, MkdirAll("home/a/b", 0o700))
	must(t, WriteFile("home/a/b/new", nil, 0o600))
	must(t, WriteFile("etc/staged", nil, 0o600))
	must(t, Rename("etc/staged", "home/moved"))
	must(t, os.WriteFile("home/lock", []byte("1"), 0o600))
	must(t, os.Chmod("home/lock", 0o644))
	must(t, open("home/lock", os.O_RDWR|os.O_CREATE))
	must(t, Writer{Like: "home"}.Mkdir("etc/mailbox", 0o700))
	wantOwner(t, alice, "home/a", "home/a/b", "home/a/b/new", "home/moved", "home/lock", "etc/mailbox")

	must(t, os.Rename("etc/secret", "home/secret"))
	must(t, open("home/secret", os.O_WRONLY|os.O_CREATE|os.O_APPEND))
	wantOwner(t, 0, "home/secret")

	makeLink(t, "../../etc", "home/a/l", alice)
	must(t, RemoveAll("home/a"))
	must(t, RemoveAll("home/a/b"))
	wantOwner(t, alice, "etc/mailbox")
}

func TestSwappedDirectoryLeadsNowhere(t *testing.T) {
	enterHost(t)
	must(t, Mkdir("home/data", 0o700))
	makeLink(t, "../etc", "home/trap", alice)
	before := describe(t, "etc")
	done := make(chan struct{})
	var swaps sync.WaitGroup
	swaps.Go(func() {
		for {
			select {
			case <-done:
				return
			default:
				unix.Renameat2(unix.AT_FDCWD, "home/data", unix.AT_FDCWD, "home/trap", unix.RENAME_EXCHANGE)
			}
		}
	})
	for range 2000 {
		_ = WriteFile("home/data/secret", nil, 0o600) // it fails while the name is the link
	}
	close(done)
	swaps.Wait()
	if after := describe(t, "etc"); after != before {
		t.Errorf("etc has\n%s", after)
	}
}

// Root keeps what it cannot give away, and what it could not use afterwards.
func TestRefusedOwnerIsAWarning(t *testing.T) {
	for _, lacking := range []int{unix.CAP_CHOWN, unix.CAP_DAC_OVERRIDE, unix.CAP_FOWNER} {
		t.Run(fmt.Sprint(lacking), func(t *testing.T) {
			enterHost(t)
			must(t, os.Chmod("home", 0o777))
			var warnings []string
			defer func(usual func(string)) { Warn = usual }(Warn)
			Warn = func(text string) { warnings = append(warnings, text) }
			warnOnce = sync.Once{}

			runtime.LockOSThread() // the thread lacks a capability, and ends with the test
			header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
			var capabilities [2]unix.CapUserData
			must(t, unix.Capget(&header, &capabilities[0]))
			capabilities[0].Effective &^= 1 << lacking
			must(t, unix.Capset(&header, &capabilities[0]))
			must(t, Mkdir("home/first", 0o700))
			must(t, WriteFile("home/second", nil, 0o600))
			must(t, WriteFile("home/first/file", nil, 0o600))
			must(t, SetTime("home/second", time.Unix(1, 0)))
			if len(warnings) != 1 || !strings.Contains(warnings[0], "home/first and later files to user 54321") {
				t.Errorf("the warnings are %q", warnings)
			}
		})
	}
}

func TestPipeHasAName(t *testing.T) {
	r, w, err := os.Pipe()
	must(t, err)
	defer r.Close()
	must(t, WriteFile(fmt.Sprint("/dev/fd/", w.Fd()), []byte("text"), 0o600))
	w.Close()
	if got, _ := io.ReadAll(r); string(got) != "text" {
		t.Errorf("got %q", got)
	}
}

func TestErrorsAreThoseOfOS(t *testing.T) {
	enterHost(t)
	makeLink(t, "loop", "loop", 0)
	for _, name := range []string{"", "/", "etc", "etc/secret/x", "missing/x", "loop/x"} {
		for _, errs := range [][2]error{
			{WriteFile(name, nil, 0o600), os.WriteFile(name, nil, 0o600)},
			{Mkdir(name, 0o700), os.Mkdir(name, 0o700)},
			{Rename("home", name), os.Rename("home", name)},
			{Writer{}.Link("etc/secret", name), os.Link("etc/secret", name)},
		} {
			if fmt.Sprint(errs[0]) != fmt.Sprint(errs[1]) {
				t.Errorf("got %v, want %v", errs[0], errs[1])
			}
		}
	}
}

func TestACLGrantsNoMoreThanItsMask(t *testing.T) {
	const acl = "\x02\x00\x00\x00" + // the version, then each entry's tag, permissions and id
		"\x01\x00\x06\x00\xff\xff\xff\xff" + // user::rw
		"\x02\x00\x04\x00\x39\x30\x00\x00" + // user:12345:r
		"\x04\x00\x00\x00\xff\xff\xff\xff" + // group::
		"\x10\x00\x04\x00\xff\xff\xff\xff" + // mask::r
		"\x20\x00\x00\x00\xff\xff\xff\xff" // other::
	file := t.TempDir() + "/key"
	must(t, os.WriteFile(file, nil, 0o600))
	err := unix.Setxattr(file, "system.posix_acl_access", []byte(acl), 0)
	if err != nil {
		t.Skip("needs a file system with ACLs: ", err)
	}
	for mode, want := range map[os.FileMode]bool{0o640: false, 0o600: true} {
		must(t, os.Chmod(file, mode))
		if got := (User{12345, 12345}).CannotRead(file); got != want {
			t.Errorf("mode %v: CannotRead is %v, want %v", mode, got, want)
		}
	}
}
