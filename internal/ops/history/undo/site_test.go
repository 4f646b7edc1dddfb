// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// A site is a server, its files, and a session with a znode of its own. With ZK_TEST_SERVER
// and ZK_TEST_DATA it is that server and its data directory.
type site struct {
	*testing.T
	ctx             context.Context
	addr, dir, root string
	c               *zk.Client
	digests         []string // the logins whose passwords a plan knows
}

// onAnyServer runs a test that calls newSite: in a Bubble, or on real time with ZK_TEST_SERVER and ZK_TEST_DATA.
func onAnyServer(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if os.Getenv("ZK_TEST_DATA") != "" {
		test(t)
		return
	}
	testnet.Bubble(t, test)
}

func newSite(t *testing.T, opts ...zktest.Option) *site {
	s := &site{T: t, ctx: t.Context(), addr: os.Getenv("ZK_TEST_SERVER"), dir: os.Getenv("ZK_TEST_DATA")}
	if s.dir == "" {
		server := zktest.Start(t, append(opts, zktest.WithTempDir(), zktest.WithSettings(map[string]string{
			"snapCount": "100", "autopurge.purgeInterval": "0",
			"znode.container.checkIntervalMs": "20",
		}))...)
		s.addr, s.dir = server.Addr(), server.DataDir()
	}
	s.c = s.connect("ann:secret")
	s.root = s.do(zk.CreateOp("/undo-", nil, zk.OpenACL, zk.Sequential)).Path
	return s
}

// newPrivateSite is like newSite, but ignores ZK_TEST_SERVER, because the test needs these settings.
func newPrivateSite(t *testing.T, settings map[string]string) *site {
	t.Setenv("ZK_TEST_DATA", "")
	return newSite(t, zktest.WithSettings(settings))
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) connect(login string, opts ...zk.Option) *zk.Client {
	defaults := []zk.Option{zk.WithDialer(testnet.Dialer(s.T))}
	c, err := zk.Connect(s.ctx, s.addr, append(defaults, opts...)...)
	s.must(err)
	s.Cleanup(func() { c.Close() })
	if login != "" {
		s.must(c.AddAuth(s.ctx, "digest", []byte(login)))
	}
	return c
}

// do runs each operation as a request, and returns the last result.
func (s *site) do(ops ...zk.Op) (result zk.OpResult) {
	s.Helper()
	for _, op := range ops {
		var err error
		result, err = s.c.Async(s.ctx, op).Wait()
		s.must(err)
	}
	return result
}

func create(path, data string) zk.Op { return zk.CreateOp(path, []byte(data), zk.OpenACL, 0) }
func set(path, data string) zk.Op    { return zk.SetOp(path, []byte(data), zk.AnyVersion) }
func remove(path string) zk.Op       { return zk.DeleteOp(path, zk.AnyVersion) }
func numbered(parent string) zk.Op   { return zk.CreateOp(parent+"/n-", nil, zk.OpenACL, zk.Sequential) }
func own(perms int32) []zk.ACL       { return []zk.ACL{{Perms: perms, Scheme: "auth"}} }

// now returns the moment of a new transaction that changes nothing.
func (s *site) now() past.Moment {
	_, err := s.c.Multi(s.ctx, zk.CheckOp("/", zk.AnyVersion))
	s.must(err)
	return past.AtZxid(s.c.LastZxid())
}

func (s *site) files() *past.Files {
	files, err := past.Open(s.dir)
	s.must(err)
	return files
}

func (s *site) deleted(path string, since past.Moment) *Target {
	s.Helper()
	target, err := Find(s.ctx, s.files(), past.Query{Path: path, Since: since}, Kinds{})
	s.must(err)
	return target
}

func (s *site) at(path string, m past.Moment) *Target {
	s.Helper()
	target, err := At(s.ctx, s.files(), path, m)
	s.must(err)
	return target
}

// knowing returns s with plans that know the passwords of these logins.
func (s *site) knowing(digests ...string) *site {
	with := *s
	with.digests = digests
	return &with
}

// session returns what a plan needs of c.
func (s *site) session(c *zk.Client) *subtree.Site {
	login := new(dial.Login)
	for _, data := range s.digests {
		login.Auth = append(login.Auth, dial.Credential{Scheme: "digest", Data: data})
	}
	return subtree.NewSite(c, login, words.Client{Timeout: time.Minute, Dial: testnet.NetDial(s.T)})
}

func (s *site) plan(target *Target, opt Options) *Plan {
	s.Helper()
	p, err := NewPlan(s.ctx, s.session(s.c), target, opt)
	s.must(err)
	return p
}

func left(why Reason, path string) string { return string(why) + " " + path }

// only selects the changes of these sites.
func only(sites ...*site) (who past.Who) {
	for _, s := range sites {
		who.Sessions = append(who.Sessions, int64(s.c.SessionID()))
	}
	return who
}

// apply expects findings that begin as given: first the left paths, and then the warnings.
func (s *site) apply(target *Target, opt Options, findings ...string) {
	s.Helper()
	p := s.plan(target, opt)
	var got []string
	for _, l := range p.Left() {
		got = append(got, left(l.Reason, l.Path))
	}
	got = append(got, p.Warnings()...)
	if !slices.EqualFunc(got, findings, strings.HasPrefix) {
		s.Errorf("findings %q, want %q", got, findings)
	}
	s.must(p.Apply(s.ctx))
}

// read returns the subtree as a client sees it.
func (s *site) read(root string) map[string]subtree.Node {
	s.Helper()
	nodes := map[string]subtree.Node{}
	s.must(subtree.Walk(s.ctx, s.c, root, subtree.Reading{Data: true, ACL: true}, func(n *subtree.Node) error {
		nodes[n.Path] = *n
		return n.Denied
	}))
	return nodes
}

func (s *site) expect(path, data string, version int32) {
	s.Helper()
	if got := s.do(zk.GetOp(path)); string(got.Data) != data || got.Stat.Version != version {
		s.Errorf("%s has %.20q at version %d, want %.20q at %d", path, got.Data, got.Stat.Version, data, version)
	}
}

func (s *site) expectChildren(path string, want ...string) {
	s.Helper()
	if got := slices.Sorted(slices.Values(s.do(zk.ChildrenOp(path)).Names)); !slices.Equal(got, want) {
		s.Errorf("%s has the children %q, want %q", path, got, want)
	}
}

func (s *site) expectError(err error, text string) {
	s.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		s.Fatalf("error %v, want %q", err, text)
	}
}

// stored returns a znode's ACL and owner from the files, which hide nothing.
func (s *site) stored(path string) ([]proto.ACL, int64) {
	state, err := s.files().Tree(s.ctx, s.now())
	s.must(err)
	defer state.Close()
	v := state.Tree.View(0)
	defer v.Close()
	return v.ACL(v.Find(path)), v.Persisted(v.Find(path)).EphemeralOwner
}
