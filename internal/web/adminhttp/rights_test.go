// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/security/acl"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

const stranger, billing, operator, super = "digest nobody:nothing", "digest billing:its", "digest backup:its", "digest super:test"

var requiredSASL = keys{"sessionRequireClientSASLAuth": "true", "saslUser.bob": "its-password",
	"authProvider.sasl": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}

// digest is the id of a header in an ACL.
type digest string

func digestOf(header string) digest {
	credential := strings.TrimPrefix(header, "digest ")
	user, _, _ := strings.Cut(credential, ":")
	return digest(user + ":" + acl.DigestHashes([]byte(credential))[0])
}

func (d digest) String() string { return "digest:" + string(d) }

func (d digest) with(perms int32) zk.ACL {
	return zk.ACL{Perms: perms, Scheme: "digest", ID: string(d)}
}

func world(perms int32) zk.ACL { return zk.ACL{Perms: perms, Scheme: "world", ID: "anyone"} }

// startSecured starts a server with a super user, whose four-letter words list no path.
func startSecured(t *testing.T, more keys) *site {
	all := keys{"DigestAuthenticationProvider.superDigest": string(digestOf(super)), "4lw.commands.whitelist": "srvr", "authFailureMaxDelay": "0"}
	maps.Copy(all, more)
	return start(t, all)
}

// restartWith changes the settings. Sessions and their ephemeral znodes stay.
func (s *site) restartWith(more keys) *site {
	s.Close()
	must(s.t, s.host.Stop())
	maps.Copy(s.host.Settings, more)
	must(s.t, s.host.Start())
	return attach(s.t, s.host)
}

// put creates a znode as the super user, and returns the client.
func (s *site) put(path string, flags zk.CreateFlags, list ...zk.ACL) *zk.Client {
	s.t.Helper()
	c := connect(s.t, s.host)
	must(s.t, c.AddAuth(s.t.Context(), "digest", []byte("super:test")))
	_, err := c.Create(s.t.Context(), path, []byte("closed-value"), list, flags)
	must(s.t, err)
	return c
}

// closeBilling creates /billing, with an ephemeral child and watches on it and on a missing path.
func (s *site) closeBilling(perms int32) *zk.Client {
	list := digestOf(billing).with(perms)
	s.put("/billing", 0, list)
	c := s.put("/billing/closed-name", zk.Ephemeral, list)
	s.watch(c, "/billing/closed-name", "/billing/closed-missing/a/b")
	return c
}

func (s *site) watch(c *zk.Client, paths ...string) {
	for _, path := range paths {
		_, _, _, err := c.ExistsWatch(s.t.Context(), path)
		must(s.t, err)
	}
}

// beginRestore returns when the server waits for the body. finish sends it.
func (s *site) beginRestore(file string) (finish func() (status int)) {
	return s.beginPost("restore", file)
}

// beginPost is beginRestore for any command.
func (s *site) beginPost(command, body string) (finish func() (status int)) {
	c := s.dial()
	fmt.Fprintf(c, "POST /commands/%s HTTP/1.1\nHost: localhost\nAuthorization: ip\n", command)
	fmt.Fprintf(c, "Expect: 100-continue\nContent-Length: %d\n\n", len(body))
	in := bufio.NewReader(c)
	status := func() int {
		res, err := http.ReadResponse(in, nil)
		must(s.t, err)
		return res.StatusCode
	}
	if got := status(); got != http.StatusContinue {
		s.t.Fatalf("status %d before the body", got)
	}
	return func() int { io.WriteString(c, body); return status() }
}

func TestSnapshotAndRestoreFollowEveryACL(t *testing.T) {
	const read, admin, all = proto.PermRead, proto.PermAdmin, proto.PermAll
	own := digestOf(billing)
	for name, row := range map[string]struct {
		list              []zk.ACL
		snapshot, restore int
	}{
		"open":                       {open, 200, 200},
		"its own":                    {[]zk.ACL{own.with(all)}, 200, 200},
		"its own and its address":    {[]zk.ACL{own.with(admin), {Perms: all &^ admin, Scheme: "ip", ID: "127.0.0.1"}}, 200, 200},
		"another's":                  {[]zk.ACL{digestOf(operator).with(all)}, 403, 403},
		"like /zookeeper/config":     {[]zk.ACL{world(read)}, 200, 403},
		"readable, with a hash":      {[]zk.ACL{world(read), digestOf(operator).with(all)}, 403, 403},
		"readable, and its hash too": {[]zk.ACL{own.with(read | admin)}, 200, 403},
		"all but read":               {[]zk.ACL{world(all &^ read)}, 403, 403},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := startSecured(t, nil)
				c := s.put("/a", 0, row.list...)
				file := s.want(request{path: snapshot.path, auth: super}, 200, "closed-value")
				s.want(request{path: snapshot.path, auth: billing}, row.snapshot, "")
				if s.want(request{path: "/commands/restore", auth: billing, body: file}, row.restore, ""); row.restore != 200 {
					must(t, c.Delete(t.Context(), "/a", -1)) // its ACL is no longer in use
					s.want(request{path: snapshot.path, auth: billing}, 200, "ZKSN")
				}
			})
		})
	}
}

func TestOperators(t *testing.T) {
	for name, row := range map[string]struct {
		keys   keys
		header string
		status int
	}{
		"named by the root":             {nil, root, 403},
		"named, though SASL is a must":  {requiredSASL, root, 403},
		"beside another operator":       {keys{"admin.operators": digestOf(operator).String()}, root, 403},
		"with an empty list":            {keys{"admin.operators": ","}, root, 403},
		"in the key":                    {keys{"admin.operators": "ip:192.0.2.1," + digestOf(operator).String()}, operator, 200},
		"wrong password":                {keys{"admin.operators": digestOf(operator).String()}, "digest backup:guess", 403},
		"by address":                    {keys{"admin.operators": "ip:127.0.0.0/8"}, "ip", 200},
		"an address must be claimed":    {keys{"admin.operators": "ip:127.0.0.0/8"}, stranger, 403},
		"super user":                    {keys{"admin.operators": ","}, super, 200},
		"skipACL opens all":             {keys{"skipACL": "yes"}, stranger, 200},
		"skipACL admits nobody":         {keys{"skipACL": "yes", "enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}, "ip", 403},
		"the enforced scheme admits it": {keys{"skipACL": "yes", "enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}, stranger, 200},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := startSecured(t, nil)
				s.closeBilling(proto.PermAll)
				s.protect(proto.PermAll, "auth", "")
				file := s.want(request{path: snapshot.path, auth: super}, 200, "")
				s = s.restartWith(row.keys)
				dump := s.want(request{path: "/commands/dump", auth: row.header}, 200, "")
				if strings.Contains(dump, "closed-name") != (row.status == 200) {
					t.Errorf("dump: %s", dump)
				}
				s.want(request{path: snapshot.path, auth: row.header}, row.status, "")
				s.want(request{path: "/commands/restore", auth: row.header, body: file}, row.status, "")
			})
		})
	}
}

// A job that ignores the status must not save an error, or an empty file, over its last backup.
func TestFailedDownloadHasNoBody(t *testing.T) {
	for name, row := range map[string]struct {
		keys           keys
		header, reason string
		status         int
	}{
		"a closed znode":  {nil, stranger, "ACLs deny this caller", 403},
		"SASL":            {requiredSASL, billing, "authentication requirements", 403},
		"operators only":  {keys{"admin.operatorsOnly": "true"}, billing, "admin.operatorsOnly is set", 403},
		"no certificate":  {nil, "x509", "Not authenticated", 401},
		"turned off":      {keys{"admin.snapshot.enabled": "false"}, super, "Service Unavailable", 503},
		"a failed server": {keys{"serializeLastProcessedZxid.enabled": "false"}, super, "is false", 500},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := startSecured(t, nil)
				s.closeBilling(proto.PermAll)
				c := s.restartWith(row.keys).dial()
				fmt.Fprintf(c, "GET /commands/snapshot HTTP/1.1\nHost: localhost\nAuthorization: %s\n\n", row.header)
				res, err := http.ReadResponse(bufio.NewReader(c), nil)
				must(t, err)
				body, err := io.ReadAll(res.Body)
				if len(body) > 0 || err != io.ErrUnexpectedEOF {
					t.Errorf("the body is %q, with the error %v", body, err)
				}
				if reason := res.Header.Get("X-Error"); res.StatusCode != row.status || !strings.Contains(reason, row.reason) {
					t.Errorf("status %d, because of %q", res.StatusCode, reason)
				}
			})
		})
	}
}

func TestDownloadFromAnUnknownHostNameHasNoBody(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		res, _, err := start(t, nil).try(request{path: snapshot.path, auth: root, host: "alias.example"})
		must(t, err)
		if res.StatusCode != 403 || !strings.Contains(res.Header.Get("X-Error"), "Host") {
			t.Errorf("status %d, with %v", res.StatusCode, res.Header)
		}
	})
}

// Whoever may write /zookeeper/config may change the members, and the client port lets no stranger set its ACL.
func TestRestoreCannotOpenTheConfig(t *testing.T) {
	readOnly, its := []zk.ACL{world(proto.PermRead)}, []zk.ACL{digestOf(billing).with(proto.PermAll)}
	for name, row := range map[string]struct {
		now, inFile []zk.ACL
		header      string
		status      int
	}{
		"a stranger opens it":   {readOnly, open, stranger, 403},
		"or takes it":           {readOnly, its, billing, 403},
		"or takes it from one":  {its, readOnly, stranger, 403},
		"a stranger keeps it":   {its, its, stranger, 200},
		"its owner changes it":  {its, readOnly, billing, 200},
		"an operator does, too": {readOnly, its, operator, 200},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := startSecured(t, keys{"admin.operators": digestOf(operator).String()})
				set := func(path string, list []zk.ACL) *zk.Client {
					c := s.put(path, 0, open...)
					_, err := c.SetACL(t.Context(), proto.ConfigPath, list, -1)
					must(t, err)
					return c
				}
				set("/a", row.inFile)
				file := s.want(request{path: snapshot.path, auth: super}, 200, "")
				c := set("/b", row.now)
				body := s.want(request{path: "/commands/restore", auth: row.header, body: file}, row.status, "")
				if row.status == 200 {
					wantTop(t, "/a", s.host)
					return
				}
				list, _, err := c.GetACL(t.Context(), proto.ConfigPath)
				if err != nil || !slices.Equal(list, row.now) || !strings.Contains(body, proto.ConfigPath) {
					t.Errorf("the ACL is %v, %v, after %s", list, err, body)
				}
			})
		})
	}
}

func TestZnodeClosedDuringARestore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, nil)
		finish := s.beginRestore(s.want(snapshot, 200, ""))
		s.put("/a", 0, digestOf(billing).with(proto.PermAll))
		if status := finish(); status != 403 {
			t.Errorf("status %d", status)
		}
		wantTop(t, "/a", s.host)
	})
}

func TestZnodeClosedDuringAChangeOfSettings(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, nil)
		finish := s.beginPost("change_settings", `{"maxCnxns":"7"}`)
		s.put("/a", 0, digestOf(billing).with(proto.PermAll))
		status := finish()
		if status != 403 {
			t.Errorf("status %d", status)
		}
	})
}

func TestZnodeClosedWhileASnapshotWaits(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		disk := &hookedFS{FS: vfs.NewMem()}
		opt := optionsOn(disk, nil)
		s := attach(t, servertest.Start(t, opt))
		create(t, s.host, "/open")
		stall, resume := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer resume()
		disk.hook.Store(new(func() { disk.hook.Store(nil); <-stall.Done() }))
		running.Go(func() {
			if file, _, _, err := s.zk.Backup(); err == nil {
				file.Close()
			}
		})
		servertest.Await(t, "an earlier snapshot to stall", func() bool { return disk.hook.Load() == nil })
		running.Go(func() {
			if _, body, err := s.try(snapshot); !strings.Contains(body, "ACLs deny this caller") {
				t.Errorf("%.40q, %v", body, err)
			}
		})
		stacks := make([]byte, 8<<20)
		// The request then waits for a mutex, which stops the clock. So this loop cannot sleep.
		for !bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("sendSnapshot")) && !t.Failed() {
			runtime.Gosched()
		}
		s.put("/a", 0, digestOf(billing).with(proto.PermAll))
	})
}

func TestListsLeaveOutClosedPaths(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startSecured(t, nil)
		c := s.closeBilling(proto.PermRead)
		s.put("/shown", zk.Ephemeral, digestOf(billing).with(proto.PermAll)) // the parent's ACL counts
		s.watch(c, "/shown", "/missing/a/b")
		for command, leftOut := range map[string]int{"dump": 1, "watches": 2, "watches_by_path": 2} {
			for _, header := range []string{"", "Basic YTpi", stranger} {
				body := s.want(request{path: "/commands/" + command, auth: header}, 200, fmt.Sprintf(`"paths_left_out" : %d,`, leftOut))
				if strings.Contains(body, "closed-") || !strings.Contains(body, "/shown") || strings.Contains(body, "/missing/a/b") == (command == "dump") {
					t.Errorf("%s as %q: %s", command, header, body)
				}
			}
			if body := s.want(request{path: "/commands/" + command, auth: billing}, 200, "closed-name"); strings.Contains(body, "left_out") {
				t.Errorf("%s: %s", command, body)
			}
		}
		for range 2 {
			s.want(request{path: "/commands/dump", auth: "digest billing:guess"}, 200, "")
		}
		if s.failures.Delay("127.0.0.1", time.Since(s.started)) == 0 {
			t.Error("five wrong passwords are not slowed down")
		}
		s.restartWith(requiredSASL).want(request{path: "/commands/dump"}, 200, `"paths_left_out" : 2,`)
	})
}

func TestWhitelistedWordShowsAllPaths(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		commands := map[string]string{"dump": "dump", "wchc": "watches", "wchp": "watches_by_path"}
		for allowed := range commands {
			s := startSecured(t, keys{"4lw.commands.whitelist": allowed})
			s.closeBilling(proto.PermAll)
			for word, command := range commands {
				if body := s.want(request{path: "/commands/" + command}, 200, ""); strings.Contains(body, "closed-name") != (word == allowed) {
					t.Errorf("%s with %s in the whitelist: %s", command, allowed, body)
				}
			}
		}
	})
}

// The only client port has TLS. The admin server trusts a root, and that port only an authority below it.
func TestClientPortsCertificateCounts(t *testing.T) {
	for clientAuth, withoutOne := range map[string]int{"need": 403, "want": 200} {
		t.Run(clientAuth, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				servers := certtest.NewCA(t)
				clients := servers.Intermediate("clients")
				own := servers.Issue("server")
				opt := options(keys{"clientPort": "0", "secureClientPort": strconv.Itoa(testnet.Of(t).Port()), "secureClientPortAddress": "127.0.0.1",
					"ssl.clientAuth": clientAuth, "admin.operators": "x509:CN=backup", "authFailureMaxDelay": "0",
					"admin.portUnification": "true", "admin.needClientAuth": "true", "admin.pprof.enabled": "true"})
				maps.Copy(opt.Settings, servers.Keys("ssl.quorum.", own))
				maps.Copy(opt.Settings, clients.Keys("ssl.", own))
				opt.DataDir, opt.Settings["preAllocSize"] = t.TempDir(), "0"
				opt.Hooks.FS, opt.Hooks.Net = vfs.NewMem(), testnet.Of(t).Host(0)
				host, err := servertest.Open(opt)
				must(t, err)
				defer host.Close()
				web, err := StartOn(testnet.ListenFunc(t), host, host.Config(), slog.New(slog.DiscardHandler), new(slog.LevelVar))
				must(t, err)
				defer web.Close()
				plain := &site{Server: web, t: t, base: "http://" + web.port.Addr().String(), client: httpClient(t, nil)}
				as := func(issuer *certtest.CA, name string) *site { return plain.withTLS(servers.Client(issuer.Issue(name))) }

				c := servertest.Connect(t, host.SecureClientAddr().String(), zk.WithTLS(servers.Client(clients.Issue("billing"))))
				defer c.Detach()
				_, err = c.Create(t.Context(), "/name", nil, open, zk.Ephemeral)
				must(t, err)
				for s, want := range map[*site]int{plain: withoutOne, as(servers, "shop"): withoutOne, as(clients, "shop"): 200} {
					s.want(snapshot, want, "")
					s.want(request{path: "/debug/pprof/", auth: root}, want, "")
					if dump := s.want(request{path: "/commands/dump"}, 200, ""); strings.Contains(dump, "/name") != (want == 200) {
						t.Errorf("the whitelist has dump, and a snapshot gets %d: %s", want, dump)
					}
				}
				as(clients, "shop").want(request{path: "/debug/pprof/"}, 200, "")

				_, err = c.Create(t.Context(), "/billing", nil, []zk.ACL{{Perms: proto.PermAll, Scheme: "auth"}}, 0)
				must(t, err)
				byCertificate := request{path: snapshot.path, auth: "x509"}
				as(clients, "billing").want(byCertificate, 200, "ZKSN")
				as(servers, "billing").want(byCertificate, 401, "")
				as(servers, "backup").want(byCertificate, 200, "ZKSN")
			})
		})
	}
}
