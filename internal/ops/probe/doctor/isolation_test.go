// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func TestIsolation(t *testing.T) {
	const listed = "config .*acl.subtrees lists znodes "
	shop := zk.ACL{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}
	acls := map[string][]zk.ACL{"open": zk.OpenACL, "read": zk.ReadACL, "shop": {shop}, "public": {shop, zk.ReadACL[0]}}
	for _, id := range []string{"digest:ops:x", "digest:a:x", "digest:b:x", "digest:root:x", "ip:127.0.0.0/8",
		"ip:0.0.0.0/0", "x509:CN=a", "x509:CN=b"} {
		scheme, name, _ := strings.Cut(id, ":")
		acls[strings.TrimSuffix(name, ":x")] = []zk.ACL{{Perms: zk.PermAll, Scheme: scheme, ID: name}}
	}
	acls["published"] = append(acls["root"], zk.ReadACL...)
	acls["both"] = append(acls["a"], acls["b"]...)
	const withX509 = "authProvider.1=org.apache.zookeeper.server.auth.X509AuthenticationProvider"
	const withRoot = "acl.subtrees=/* DigestAuthenticationProvider.superDigest=root:x"
	const readable = "note " + listed + "that anyone can read"
	const locksOut = "warning " + listed + "whose ACL locks out .*: /teams$"
	const unlisted = "warning config .*does not list these closed znodes.*: /b$"
	for name, tc := range map[string]struct {
		znodes string // PATH=ACL; a path that ends in ! is a container
		lines  string
		want   []string
	}{
		"isolated":        {"/shop=shop /shop/a=open /=read", "acl.subtrees=/*", nil},
		"teams":           {"/teams=read /teams/a=shop /teams/a/b=open /=read", "acl.subtrees=/*,/teams/*", nil},
		"an open cluster": {"/shop=shop /shop/a=open", "", nil},
		"a closed root": {"/shop=shop /shop/a=open /safe=shop /=read", "",
			[]string{"note config .*any client can change the open znodes in /shop$"}},
		"an application is not listed": {"/a=shop /a/x=open /b=shop /b/x=open /=read", "acl.subtrees=/a",
			[]string{unlisted}},
		"the same below an open root": {"/a=shop /b=shop /b/x=open /c=open /d=shop", "acl.subtrees=/a",
			[]string{unlisted, "warning " + listed + "in whose parent"}},
		"only the children are listed": {"/b=read /b/x=shop /b/x/y=open /=read", "acl.subtrees=/b/*", nil},
		"an open znode is not listed": {"/a=shop /b=open /=read", "acl.subtrees=/a",
			[]string{"note config .*open znodes in /b$"}},
		"a parent for its operator":     {"/teams=ops /teams/a=a /=read", "acl.subtrees=/*", []string{locksOut}},
		"the same with listed children": {"/teams=ops /teams/a=a /=read", "acl.subtrees=/*,/teams/*", nil},
		"an operator of another scheme": {"/teams=shop /teams/a=a /teams/b=b /=read", "acl.subtrees=/*",
			[]string{locksOut}},
		"a parent for a network":      {"/teams=127.0.0.0/8 /teams/a=a /teams/b=b /=read", "acl.subtrees=/*", nil},
		"a parent for two users":      {"/teams=both /teams/a=CN=a /teams/b=CN=b /=read", "acl.subtrees=/*", nil},
		"one client with two schemes": {"/shop=shop /shop/a=a /shop/b=a /=read", "acl.subtrees=/*", nil},
		"every address": {"/shop=0.0.0.0/0 /=read", "acl.subtrees=/*",
			[]string{"warning " + listed + "that anyone can change: /shop$"}},
		"overlapping addresses": {"/shop=shop /shop/a=127.0.0.0/8 /=read", "acl.subtrees=/*", nil},
		"only the superuser can write the parent": {"/teams=published /teams/a=open /=read", withRoot,
			[]string{"warning " + listed + "that are read-only.*: /teams$", readable}},
		"the superuser publishes a subtree": {"/t=published /t/a=published /=read", withRoot, []string{readable}},
		"a subtree of the superuser":        {"/t=root /t/a=open /=read", withRoot, nil},
		"a child of the superuser":          {"/shop=a /shop/a=a /shop/b=root /=read", withRoot, nil},
		"missing": {"/=read", "acl.subtrees=/shop,/teams/*",
			[]string{"warning " + listed + "that do not exist: /shop, /teams$"}},
		"open":   {"/shop=open /=read", "acl.subtrees=/*", []string{"warning " + listed + "that anyone can change: /shop$"}},
		"public": {"/shop=public /=read", "acl.subtrees=/*", []string{"note " + listed + "that anyone can read.*: /shop$"}},
		"read-only": {"/teams=read /teams/a=shop /=read", "acl.subtrees=/*",
			[]string{"warning " + listed + "that are read-only.*: /teams$", "note " + listed + "that anyone can read"}},
		"an open parent": {"/shop=shop", "acl.subtrees=/*", []string{"warning " + listed + "in whose parent .*: /shop$"}},
		"an open parent below a listed znode": {"/shop=shop /shop/a=open /shop/a/b=shop /=read",
			"acl.subtrees=/*,/shop/a/b", nil},
		"a container": {"/shop!=shop /shop/locks!=open /=read", "acl.subtrees=/*",
			[]string{"warning " + listed + "that are container or TTL znodes.*: /shop$"}},
		"a container with a persistent child": {"/shop!=shop /shop/keep=open /=read", "acl.subtrees=/*",
			[]string{"note " + listed + "that are container or TTL znodes.*: /shop$"}},
		"an administrator of the root": {"/=public", "acl.subtrees=/*", nil},
		"skipACL":                      {"/=read", "acl.subtrees=/* skipACL=yes", []string{"error config .*skipACL turns off"}},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := servertest.Start(t, options("skipACL=yes", withX509))
				client := connect(t, s.Addr())
				for znode := range strings.FieldsSeq(tc.znodes) {
					path, list, _ := strings.Cut(znode, "=")
					op := zk.CreateOp(path, nil, acls[list], 0)
					if container, ok := strings.CutSuffix(path, "!"); ok {
						op = zk.CreateContainerOp(container, nil, acls[list])
					} else if path == "/" {
						op = zk.SetACLOp(path, acls[list], zk.AnyVersion)
					}
					_, err := client.Async(t.Context(), op).Wait()
					must(t, err)
				}
				file := writeConfig(t, s.DataDir, tc.lines)
				offline(t).finds(file, tc.want...)
			})
		})
	}
}

func TestMembersWithoutSubtrees(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pppo", options("acl.subtrees=/a,/b"))
		e.Start()
		e.Leader()
		setOnObserver := func(value string) {
			_, _, err := e.Server(4).Local().Change(map[string]*string{"acl.subtrees": &value}, config.Origin{})
			must(t, err)
		}
		c, observer := newClinic(t, "logs"), e.Server(4)
		setOnObserver("/b,/a")
		has(t, c.finds(files(e)), `not checked \[config\] .*acl.subtrees lists`)
		setOnObserver("/a")
		const differs = `: acl.subtrees is "/a" here, but "/a,/b" on server.1`
		c.finds(e.Addr(), "error config "+observer.Addr()+differs)
		c.finds(files(e), "error config "+observer.ConfigFile()+differs, `warning config .*"/a" now, but "/a,/b" in zoo.cfg`)
		setOnObserver("")
		c.finds(files(e), `error config .*"" now, but "/a,/b" in zoo.cfg`, `error config .*"" here`)
	})
}

func TestSubtreesWithoutConf(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("acl.subtrees=/*", "4lw.commands.whitelist=mntr"))
		e.Start()
		e.Leader()
		has(t, newClinic(t).finds(files(e)), `not checked \[config\] .*acl.subtrees needs .*conf`)
	})
}

func TestSubtreesBesideApachesServer(t *testing.T) {
	apache := &server{name: "apache", live: live{up: true, Srvr: words.Srvr{Mode: "observer"}}}
	e := &exam{servers: []*server{{name: "stopped", cfg: &config.Config{ACLSubtrees: []string{"/*"},
		Given: map[string]config.Given{"acl.subtrees": {}}}}, apache}}
	e.checkSubtrees()
	if f := e.report.Findings; len(f) != 1 || f[0].Level != failure || f[0].Server != "apache" {
		t.Errorf("%+v", f)
	}
}

func TestSecondLineOfSubtrees(t *testing.T) {
	file := writeConfig(t, t.TempDir(), "acl.subtrees=/a acl.subtrees=/b")
	offline(t).finds(file, "error config .* would leave /a unprotected", "warning config .* is given twice")
}
