// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// family returns /a with n children of size bytes.
func family(n, size int) []Znode {
	znodes := []Znode{{Path: "/a"}}
	for i := range n {
		znodes = append(znodes, Znode{Path: fmt.Sprintf("/a/%04d", i), Data: make([]byte, size)})
	}
	return znodes
}

// dumpOf returns a dump whose root is the first znode.
func dumpOf(t *testing.T, znodes []Znode) *Dump {
	t.Helper()
	d, err := newDump(znodes[0].Path, func(d *Dump) error {
		for _, z := range znodes {
			must(t, d.add(z))
		}
		return nil
	})
	must(t, err)
	t.Cleanup(d.Close)
	return d
}

func siteOf(t *testing.T, c *zk.Client) *Site {
	return NewSite(c, &dial.Login{}, words.Client{Timeout: time.Minute, Dial: testnet.NetDial(t)})
}

func plan(t *testing.T, c *zk.Client, znodes []Znode) *Copy {
	t.Helper()
	opt := CopyOptions{Policy: Overwrite}
	p, err := NewCopy(t.Context(), siteOf(t, c), dumpOf(t, znodes), znodes[0].Path, opt, progress.None)
	must(t, err)
	t.Cleanup(p.Close)
	return p
}

func serverWith(t *testing.T, znodes []Znode) *zk.Client {
	t.Helper()
	c := zktest.Start(t).Connect()
	_, err := plan(t, c, znodes).Apply(t.Context(), progress.None)
	must(t, err)
	return c
}

func TestWalkOfLargeZnodes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		znodes := family(120, 1)
		for i := 20; i < 100; i++ {
			znodes[i].Data = make([]byte, windowBytes/10)
		}
		w := walker{c: serverWith(t, znodes), Reading: Reading{Data: true}, ahead: window}
		visited, fewest := 0, window
		w.visit = func(n *Node) error {
			if n.Path != znodes[visited].Path || n.Last != (visited == 0 || visited == 120) {
				t.Errorf("visit %d: %s, last %v", visited, n.Path, n.Last)
			}
			visited, fewest = visited+1, min(fewest, w.ahead)
			return nil
		}
		must(t, w.descend(t.Context(), &dir{unread: []string{"/a"}}))
		if visited != len(znodes) || fewest > 20 {
			t.Errorf("%d znodes, at least %d at a time", visited, fewest)
		}
	})
}

func TestWalkSkipsDeleted(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := serverWith(t, family(window+2, 0))
		var paths, last []string
		must(t, Walk(t.Context(), c, "/a", Reading{}, func(n *Node) error {
			if n.Depth == 0 {
				return c.Delete(t.Context(), Join("/a", n.Children[window+1]), zk.AnyVersion)
			}
			if paths = append(paths, n.Path); n.Last {
				last = append(last, n.Path)
			}
			return nil
		}))
		if len(paths) != window+1 || !slices.IsSorted(paths) || !slices.Equal(last, paths[window:]) {
			t.Errorf("%d children, last %q", len(paths), last)
		}
	})
}

func TestMoveLosesNoWrite(t *testing.T) {
	news := []byte("new")
	set, create := zk.SetOp("/a/0000", news, zk.AnyVersion), zk.CreateOp("/a/x", news, zk.OpenACL, 0)
	for _, tc := range []struct {
		name                   string
		children, size, copied int
		write                  zk.Op
		path                   string
		want                   error
	}{
		{"one transaction, set", 3, 1, 0, set, "/a/0000", zk.ErrBadVersion},
		{"one transaction, create", 3, 1, 0, create, "/a/x", ErrNewChild},
		{"many znodes", 1200, 1, 1200, set, "/a/0000", zk.ErrBadVersion},
		{"many bytes", 3, 600_000, 2, create, "/a/x", ErrNewChild},
	} {
		t.Run(tc.name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ctx, c := t.Context(), serverWith(t, family(tc.children, tc.size))
				p, err := NewMove(ctx, siteOf(t, c), "/a", "/b", CopyOptions{}, progress.None)
				must(t, err)
				_, err = c.Multi(ctx, tc.write)
				must(t, err)
				if _, err := p.Apply(ctx, progress.None); !errors.Is(err, tc.want) {
					t.Errorf("got %v, want %v", err, tc.want)
				}
				if data, _, err := c.Get(ctx, tc.path); string(data) != "new" {
					t.Errorf("the write is lost: %v", err)
				}
				left, _ := c.Children(ctx, "/a")
				copied, _ := c.Children(ctx, "/b")
				if len(copied) != tc.copied || len(copied) < tc.children && len(left) < tc.children {
					t.Errorf("%d copied and %d left", len(copied), len(left))
				}
			})
		})
	}
}

func TestOverwriteChecksVersion(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := serverWith(t, family(1, 1))
		p := plan(t, c, family(1, 2))
		_, err := c.Set(t.Context(), "/a/0000", nil, 0)
		must(t, err)
		if done, err := p.Apply(t.Context(), progress.None); done != 0 || !errors.Is(err, zk.ErrBadVersion) {
			t.Errorf("%d changes, %v", done, err)
		}
	})
}

func TestFailureLeavesFinalACL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, d := zktest.Start(t).Connect(), family(maxZnodes, 0)
		must(t, c.AddAuth(t.Context(), "digest", []byte("joe:secret")))
		d[0].ACL = zk.ReadACL
		done, err := plan(t, c, d).Apply(t.Context(), afterFirstWrite{progress.None, sync.OnceFunc(func() {
			_, err := c.Multi(t.Context(), zk.CreateOp(d[maxZnodes].Path, nil, zk.OpenACL, 0))
			must(t, err)
		})})
		if done != maxZnodes || !errors.Is(err, zk.ErrNodeExists) {
			t.Errorf("%d changes, %v", done, err)
		}
		if acl, _, err := c.GetACL(t.Context(), "/a"); !slices.Equal(acl, zk.ReadACL) {
			t.Errorf("ACL %v, %v", acl, err)
		}
	})
}

func TestMoveSeesMoreThanVersions(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const child = "/a/0000"
		for _, change := range []string{"created again", "new ACL"} {
			ctx, c := t.Context(), serverWith(t, family(1, 1))
			p, err := NewMove(ctx, siteOf(t, c), "/a", "/b", CopyOptions{}, progress.None)
			must(t, err)
			if change == "new ACL" {
				_, err = c.SetACL(ctx, child, zk.ReadACL, 0)
			} else {
				_, err = c.Multi(ctx, zk.DeleteOp(child, 0), zk.CreateOp(child, []byte("new"), zk.OpenACL, 0))
			}
			must(t, err)
			if done, err := p.Apply(ctx, progress.None); done != 0 || !errors.Is(err, ErrReplaced) && !errors.Is(err, ErrNewChild) { // the parent shows it too
				t.Errorf("%s: %d changes, %v", change, done, err)
			}
		}
	})
}

func TestAddressGetsNoGrant(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		for id, want := range map[string]bool{"127.0.0.1": true, "127.0.0.0/8": true, "127.000.000.001": true, "192.0.2.0/24": false} {
			c, d := zktest.Start(t).Connect(), family(1, 0)
			d[0].ACL = []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: id}}
			p, err := NewCopy(t.Context(), siteOf(t, c), dumpOf(t, d), "/a", CopyOptions{}, progress.None)
			if err == nil {
				_, err = p.Apply(t.Context(), progress.None)
			}
			if stat, exists, _ := c.Exists(t.Context(), "/a"); errors.As(err, new(*AnonymousError)) == want || exists != want || stat.Aversion != 0 {
				t.Errorf("%s: %v; exists %v, ACL version %d", id, err, exists, stat.Aversion)
			}
		}
	})
}

func TestOverwriteSparesARecreatedZnode(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const child = "/a/0000"
		newACL := family(1, 1)
		newACL[1].ACL = zk.ReadACL
		for name, d := range map[string][]Znode{"data": family(1, 2), "ACL": newACL} {
			ctx, c := t.Context(), serverWith(t, family(1, 1))
			p := plan(t, c, d)
			_, err := c.Multi(ctx, zk.DeleteOp(child, 0), zk.CreateOp(child, []byte("new"), zk.OpenACL, 0))
			must(t, err)
			_, err = p.Apply(ctx, progress.None)
			if stat, _, _ := c.Exists(ctx, child); !errors.Is(err, ErrReplaced) || stat.Version+stat.Aversion != 0 {
				t.Errorf("%s: %v; %+v", name, err, stat)
			}
		}
	})
}

func TestCopyOfTheLargestZnode(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const maxBuffer, rest = 1<<20 - 1, 49 // of a create of /a with an open ACL
		c := serverWith(t, []Znode{{Path: "/a", Data: make([]byte, maxBuffer-rest)}})
		if stat, _, err := c.Exists(t.Context(), "/a"); stat.DataLength != maxBuffer-rest {
			t.Errorf("%+v, %v", stat, err)
		}
	})
}

// The copy is larger than a window, a transaction and the memory of a spool, and its znodes come in any order.
func TestLargeCopy(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ctx, znodes := t.Context(), []Znode{{Path: "/a", ACL: zk.ReadACL, Counter: 20_000}}
		for i := range 3000 {
			znodes = append(znodes, Znode{Path: fmt.Sprintf("/a/%d/%d", i*7%13, i), Data: make([]byte, 500), ACL: zk.ReadACL, Counter: int32(i % 2)})
		}
		c := zktest.Start(t).Connect()
		must(t, c.AddAuth(ctx, "digest", []byte("joe:secret")))
		p := plan(t, c, znodes)
		if done, err := p.Apply(ctx, progress.None); err != nil || done != 3014 || p.Summary() != (Summary{Created: done}) {
			t.Fatalf("%d changes, %+v, %v", done, p.Summary(), err)
		}
		for _, z := range []Znode{znodes[0], znodes[1], znodes[3000]} {
			if acl, stat, err := c.GetACL(ctx, z.Path); !slices.Equal(acl, z.ACL) || Counter(stat) != z.Counter {
				t.Errorf("%s: %v, counter %d, %v", z.Path, acl, Counter(stat), err)
			}
		}

		// A conflict at the end is seen before the first write.
		znodes = append(znodes, Znode{Path: "/a/0/new"}, Znode{Path: "/a/9", Data: []byte("other")})
		_, err := NewCopy(ctx, siteOf(t, c), dumpOf(t, znodes), "/a", CopyOptions{}, progress.None)
		if !errors.Is(err, ErrDiffers) {
			t.Errorf("a conflict: %v", err)
		}
	})
}

func TestDeletesComeFirst(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := serverWith(t, family(2, 1))
		d, err := Parse(t.Context(), strings.NewReader("/a/0000=x=1\n-/a\n-/a/0001\n-/none/none\n-/a/0000\n/=a-b=2"), 1<<20)
		must(t, err)
		p, err := NewCopy(t.Context(), siteOf(t, c), d, "/", CopyOptions{}, progress.None)
		must(t, err)
		var got []string
		must(t, p.Changes(func(ch Change) error {
			got = append(got, string(ch.Action)+" "+ch.Path)
			return nil
		}))
		_, err = p.Apply(t.Context(), progress.None)
		want := []string{"delete /a/0001", "delete /a/0000", "delete /a", "create /a", "create /a/0000", "create /a/0000/x", "create /a-b"}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q, %v", got, err)
		}
	})
}

// Undo and restore make their own writes, from files that may come from a server with other schemes.
func TestCheckFindsAnInvalidACL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		w := &Write{Path: "/a", Create: true, ACL: []zk.ACL{{Perms: zk.PermAll, Scheme: "sasl", ID: "bob"}}}
		p := &Plan{Site: siteOf(t, zktest.Start(t).Connect()), Writes: []*Write{w}}
		err := p.Check(t.Context(), func(path string) ([]zk.ACL, bool) { return zk.OpenACL, path == "/" })
		if !errors.As(err, new(*ForbiddenError)) || !errors.Is(err, zk.ErrInvalidACL) {
			t.Errorf("got %v", err)
		}
	})
}
