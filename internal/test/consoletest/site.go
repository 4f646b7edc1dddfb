// SPDX-License-Identifier: Apache-2.0

package consoletest

import (
	"os"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

// Ann is the credential of a Site's session.
const Ann = "digest:ann:secret"

// A Site is a console, and a session that prepares znodes for it. Its methods end the test on an
// error. Those that write return the zxid.
type Site struct {
	*Client                     // without credentials
	Server       *zktest.Server // nil for that of ZK_TEST_SERVER
	Servers, Dir string         // the connect string and the data directory
	ZK           *zk.Client
}

// NewSite starts a server, and a console that has its files if withFiles is set.
func NewSite(t testing.TB, withFiles bool, opts ...zktest.Option) *Site {
	server := zktest.Start(t, append(opts, zktest.WithTempDir())...)
	s := SiteOf(t, server.Addr(), server.DataDir(), withFiles)
	s.Server = server
	return s
}

// OnAnyServer runs a test that calls AnySite: in a Bubble, or on real time with ZK_TEST_SERVER and ZK_TEST_DATA.
func OnAnyServer(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if os.Getenv("ZK_TEST_DATA") != "" {
		test(t)
		return
	}
	testnet.Bubble(t, test)
}

// AnySite is like NewSite. With ZK_TEST_SERVER and ZK_TEST_DATA, it uses a new chroot on that server.
func AnySite(t testing.TB, withFiles bool) *Site {
	addr, dir := os.Getenv("ZK_TEST_SERVER"), os.Getenv("ZK_TEST_DATA")
	if dir == "" {
		return NewSite(t, withFiles)
	}
	root := SiteOf(t, addr, dir, false)
	chroot, err := root.ZK.Create(t.Context(), "/console-", nil, zk.OpenACL, zk.Sequential)
	root.Must(nil, err)
	return SiteOf(t, addr+chroot, dir, withFiles)
}

// SiteOf returns a site for servers that are running.
func SiteOf(t testing.TB, servers, dir string, withFiles bool) *Site {
	from := ""
	if withFiles {
		from = dir
	}
	c, err := zk.Connect(t.Context(), servers, zk.WithDialer(testnet.Dialer(t)))
	s := &Site{Client: For(t, servers, from), Servers: servers, Dir: dir, ZK: c}
	s.Must(nil, err)
	t.Cleanup(func() { c.Close() })
	s.Must(nil, c.AddAuth(t.Context(), "digest", []byte("ann:secret")))
	return s
}

// Must takes the results of a call of ZK.
func (s *Site) Must(_ any, err error) string {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
	return s.ZK.LastZxid().String()
}

// Create makes open znodes: path, value, path, value.
func (s *Site) Create(pairs ...string) (zxid string) {
	s.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		zxid = s.Must(s.ZK.Create(s.t.Context(), pairs[i], []byte(pairs[i+1]), zk.OpenACL, 0))
	}
	return zxid
}

// Set replaces a value.
func (s *Site) Set(path, value string) string {
	s.t.Helper()
	return s.Must(s.ZK.Set(s.t.Context(), path, []byte(value), zk.AnyVersion))
}

// SetACL replaces an ACL.
func (s *Site) SetACL(path string, list []zk.ACL) string {
	s.t.Helper()
	return s.Must(s.ZK.SetACL(s.t.Context(), path, list, zk.AnyVersion))
}

// Lock leaves a znode to Ann.
func (s *Site) Lock(path string) string { return s.SetACL(path, zk.CreatorAllACL) }

// Remove deletes znodes.
func (s *Site) Remove(paths ...string) (zxid string) {
	s.t.Helper()
	for _, path := range paths {
		zxid = s.Must(nil, s.ZK.Delete(s.t.Context(), path, zk.AnyVersion))
	}
	return zxid
}
