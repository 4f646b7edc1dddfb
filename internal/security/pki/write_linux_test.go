// SPDX-License-Identifier: Apache-2.0

package pki

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"paddock/internal/sys/userdir"
)

func renewShop(t *testing.T) {
	t.Helper()
	_, err := Issue(renewal(Client, "shop"), now)
	must(t, err)
}

func modeOf(t *testing.T, path string) fs.FileMode {
	t.Helper()
	info, err := os.Lstat(path)
	must(t, err)
	return info.Mode()
}

func TestRenewKeepsTheMode(t *testing.T) {
	populate(t)
	for _, mode := range []fs.FileMode{0o640, 0o660, 0o400, 0o600} {
		must(t, os.Chmod("pki/shop.pem", mode))
		renewShop(t)
		if got := modeOf(t, "pki/shop.pem"); got != mode {
			t.Errorf("the mode changed from %v to %v", mode, got)
		}
	}
}

func TestRenewKeepsTheACL(t *testing.T) {
	const oneReader = "\x02\x00\x00\x00" +
		"\x01\x00\x06\x00\xff\xff\xff\xff" + // user::rw
		"\x02\x00\x04\x00\x39\x30\x00\x00" + // user:12345:r
		"\x04\x00\x00\x00\xff\xff\xff\xff" + // group::
		"\x10\x00\x04\x00\xff\xff\xff\xff" + // mask::r
		"\x20\x00\x00\x00\xff\xff\xff\xff" // other::
	for name, tt := range map[string]struct{ path, attribute, want string }{
		"of the file":             {"pki/shop.pem", "system.posix_acl_access", oneReader},
		"not the directory's own": {"pki", "system.posix_acl_default", ""},
	} {
		t.Run(name, func(t *testing.T) {
			populate(t)
			must(t, os.Chmod("pki/shop.pem", 0o640))
			if err := unix.Setxattr(tt.path, tt.attribute, []byte(oneReader), 0); err != nil {
				t.Skip("needs a file system with ACLs: ", err)
			}
			renewShop(t)
			acl := make([]byte, 100)
			size, _ := unix.Getxattr("pki/shop.pem", "system.posix_acl_access", acl)
			if got := string(acl[:max(0, size)]); got != tt.want {
				t.Errorf("the ACL is %q, want %q", got, tt.want)
			}
		})
	}
}

// linkShop moves the client's key store to another directory, and leaves a link.
func linkShop(t *testing.T) {
	must(t, os.Mkdir("tls", 0o755))
	must(t, os.Rename("pki/shop.pem", "tls/client.pem"))
	must(t, os.Symlink("../tls/client.pem", "pki/shop.pem"))
}

func TestRenewKeepsALink(t *testing.T) {
	populate(t)
	linkShop(t)
	must(t, os.Chmod("tls/client.pem", 0o640))
	before := contents(t)
	renewShop(t)
	after := contents(t)
	if modeOf(t, "pki/shop.pem").Type() != fs.ModeSymlink {
		t.Error("the link was replaced")
	}
	if after["tls/client.pem"] == before["tls/client.pem"] || len(after) != len(before) {
		t.Error("the target was not renewed, or a file was left behind")
	}
	if got := modeOf(t, "tls/client.pem"); got != 0o640 {
		t.Errorf("the target has mode %v", got)
	}
}

func TestRootRenewsNoFileThroughAnotherUsersLink(t *testing.T) {
	populate(t)
	linkShop(t)
	if os.Geteuid() != 0 || os.Chown("pki", 1234, 1234) != nil {
		t.Skip("needs root")
	}
	before := contents(t)
	_, err := Issue(renewal(Client, "shop"), now)
	if !errors.Is(err, userdir.ErrUnsafe) || !maps.Equal(before, contents(t)) {
		t.Errorf("got %v, want a refusal that changes nothing", err)
	}
}
