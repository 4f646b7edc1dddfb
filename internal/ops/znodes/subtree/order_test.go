// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/ops/progress"
	"paddock/internal/security/acl"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

// A lossyConn breaks instead of delivering the response to the first request with an entry of the scheme auth.
type lossyConn struct {
	net.Conn
	broken *atomic.Bool
	loses  atomic.Bool
}

func (c *lossyConn) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte("\x04auth")) && !c.broken.Swap(true) {
		c.loses.Store(true)
	}
	return c.Conn.Write(b)
}

func (c *lossyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.loses.Load() {
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

func TestCopyClosesFirst(t *testing.T) {
	final := []zk.ACL{{Perms: zk.PermAll, Scheme: acl.Digest, ID: "ann:" + acl.DigestHashes([]byte("ann:pw"))[0]}}
	for name, login := range map[string]string{"without a login": "", "the response is lost": "joe:pw"} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, server, broken := t.Context(), zktest.Start(t), new(atomic.Bool)
				c := server.Connect(zk.WithDialer(func(ctx context.Context, addr string) (net.Conn, error) {
					conn, err := testnet.Dialer(t)(ctx, addr)
					return &lossyConn{Conn: conn, broken: broken}, err
				}))
				_, err := c.Multi(ctx, zk.CreateOp("/a", []byte("old"), zk.OpenACL, 0))
				must(t, err)
				site := siteOf(t, c)
				if login != "" {
					must(t, c.AddAuth(ctx, acl.Digest, []byte(login)))
					site.Rights.Digests = []string{login}
				}
				d := dumpOf(t, []Znode{{Path: "/a", Data: []byte("new"), ACL: final}})
				p, err := NewCopy(ctx, site, d, "/a", CopyOptions{Policy: Overwrite}, progress.None)
				must(t, err)
				defer p.Close()
				_, err = p.Apply(ctx, progress.None)
				must(t, err)

				owner := server.Connect()
				must(t, owner.AddAuth(ctx, acl.Digest, []byte("ann:pw")))
				list, stat, err := owner.GetACL(ctx, "/a")
				must(t, err)
				hasAllWrites := stat.Version == 1 && stat.Aversion == 2
				if !slices.Equal(list, final) || !hasAllWrites || broken.Load() != (login != "") {
					t.Errorf("the ACL is %v, with %+v; the connection broke: %t", list, stat, broken.Load())
				}
			})
		})
	}
}

// aclOf parses entries such as "ci:cdrwa,anyone:r". A name with a slash is a range of addresses.
func aclOf(text string) (list []zk.ACL) {
	for entry := range strings.SplitSeq(text, ",") {
		name, letters, _ := strings.Cut(entry, ":")
		e := zk.ACL{Scheme: acl.Digest, ID: name + ":" + acl.DigestHashes([]byte(name + ":pw"))[0]}
		if name == "anyone" {
			e = zk.ACL{Scheme: acl.World, ID: name}
		} else if strings.Contains(name, "/") {
			e = zk.ACL{Scheme: acl.IP, ID: name}
		}
		for _, letter := range letters {
			e.Perms |= acl.PermBit(letter)
		}
		list = append(list, e)
	}
	return list
}

func TestInterimACLKeepsOutASharedCertificate(t *testing.T) {
	certificate := zk.ACL{Perms: zk.PermRead, Scheme: acl.X509, ID: "CN=clients"}
	rights := KnownRights([]string{"ci:pw"})
	rights.ids = slices.Insert(rights.ids, 0, zk.ClientInfo{Scheme: acl.X509, User: certificate.ID})
	p := &Plan{Site: &Site{Rights: rights, identified: true}, foreignHashes: true}
	created := &Write{ACL: aclOf("app:cdrwa")}
	p.BeginWith(created, created.ACL, zk.PermAll)
	for name, interim := range map[string][]zk.ACL{
		"a reader goes":        p.InterimACL(t.Context(), aclOf("ci:cdrwa,team:r"), aclOf("ci:cdrwa")),
		"the certificate goes": p.InterimACL(t.Context(), append(aclOf("ci:cdrwa"), certificate), aclOf("app:cdrwa")),
		"an open znode closes": p.InterimACL(t.Context(), zk.OpenACL, aclOf("app:cdrwa")),
		"a new znode":          created.Interim,
	} {
		client := Rights{ids: rights.ids[:1]}
		if client.perms(interim) != 0 || !rights.Allow(interim, zk.PermAll) {
			t.Errorf("%s: the interim ACL is %v", name, interim)
		}
	}
}

func TestRepeatOfAStoppedCopy(t *testing.T) {
	for name, tt := range map[string]struct{ login, old, final string }{
		"the session stays":    {"ci:pw", "anyone:cdrwa", "ci:cdrwa"},
		"the session leaves":   {"ci:pw", "anyone:cdrwa", "app:cdrwa"},
		"readers are swapped":  {"ci:pw", "ci:cdrwa,team:r", "ci:cdrwa,app:r"},
		"only an address fits": {"", "127.0.0.0/8:cdrwa,team:r", "127.0.0.0/16:cdrwa"},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				super := zktest.WithSetting("DigestAuthenticationProvider.superDigest", aclOf("root:")[0].ID)
				server := zktest.Start(t, super)
				c, root := server.Connect(), server.Connect()
				must(t, root.AddAuth(t.Context(), acl.Digest, []byte("root:pw")))
				_, err := c.Multi(t.Context(), zk.CreateOp("/a", []byte("old"), aclOf(tt.old), 0))
				must(t, err)
				site := siteOf(t, c)
				if tt.login != "" {
					must(t, c.AddAuth(t.Context(), acl.Digest, []byte(tt.login)))
					site.Rights.Digests = []string{tt.login}
				}
				d := dumpOf(t, []Znode{{Path: "/source", Data: []byte("new"), ACL: aclOf(tt.final)}})
				newCopy := func() *Copy {
					p, err := NewCopy(t.Context(), site, d, "/a", CopyOptions{Policy: Overwrite}, progress.None)
					must(t, err)
					t.Cleanup(p.Close)
					return p
				}
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				_, err = newCopy().Apply(ctx, afterEachWrite{progress.None, func() {
					if data, _, _ := root.Get(t.Context(), "/a"); string(data) == "new" {
						stop()
					}
				}})
				if !errors.Is(err, ErrStillClosed) {
					t.Fatalf("the first run ends with %v", err)
				}

				repeat := newCopy()
				_, err = repeat.Apply(t.Context(), progress.None)
				must(t, err)
				list, _, err := root.GetACL(t.Context(), "/a")
				if !slices.Equal(list, aclOf(tt.final)) || repeat.Concerns() != nil {
					t.Errorf("the ACL is %v, %v; the repeat asks about %v", list, err, repeat.Concerns())
				}
			})
		})
	}
}

func TestCopyNeitherKeepsNorSpreadsAnInterimACL(t *testing.T) {
	interim := append(aclOf("anyone:cdra"), interimMark)
	for name, tt := range map[string]struct {
		source []zk.ACL
		target string
		policy Policy
	}{
		"a parent has it":   {zk.OpenACL, "/stopped/a", Overwrite},
		"the target stays":  {zk.OpenACL, "/stopped", Keep},
		"the source has it": {interim, "/a", Overwrite},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				c := zktest.Start(t).Connect()
				_, err := c.Multi(t.Context(), zk.CreateOp("/stopped", nil, interim, 0))
				must(t, err)
				d := dumpOf(t, []Znode{{Path: "/source", ACL: tt.source}})
				_, err = NewCopy(t.Context(), siteOf(t, c), d, tt.target, CopyOptions{Policy: tt.policy}, progress.None)
				if !errors.Is(err, ErrUnfinished) {
					t.Errorf("the plan ends with %v", err)
				}
			})
		})
	}
}

func TestSuperusersCertificateGetsNoTemporaryEntry(t *testing.T) {
	rights := KnownRights([]string{"root:pw"})
	certificate := zk.ClientInfo{Scheme: acl.X509, User: "CN=clients"}
	rights.ids = slices.Insert(rights.ids, 0, certificate, zk.ClientInfo{Scheme: acl.Super})
	entries := rights.oneLogin(aclOf("app:cdrwa"), zk.PermAll)
	if client := (Rights{ids: rights.ids[:1]}); client.perms(entries) != 0 {
		t.Errorf("the entries are %v", entries)
	}
}
