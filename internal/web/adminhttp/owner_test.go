// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/control"
	busiest "paddock/internal/ops/probe/top"
	"paddock/internal/ops/probe/words"
	"paddock/internal/security/owner"
	"paddock/internal/server/access"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

// startOnDisk starts a server on which billing has closed its znodes, and that names no operator.
func startOnDisk(t *testing.T, more keys) *site {
	opt := options(keys{"DigestAuthenticationProvider.superDigest": string(digestOf(super)), "admin.operators": ",",
		"4lw.commands.whitelist": "srvr", "preAllocSize": "0"})
	maps.Copy(opt.Settings, more)
	opt.OnDisk = true
	s := attach(t, servertest.Start(t, opt))
	s.closeBilling(proto.PermAll)
	return s
}

func ownerOf(s *site) control.Admin {
	return control.Admin{Servers: []string{s.URL()}, Authorization: "ip", AsOwner: true, Dial: testnet.NetDial(s.t)}
}

// statusOfChange returns 200 if a may change a setting.
func statusOfChange(t *testing.T, a control.Admin) int {
	t.Helper()
	_, err := a.Change(t.Context(), map[string]*string{"maxCnxns": new("0")})
	if r, ok := errors.AsType[*control.Refusal](err); ok {
		return r.Status
	}
	must(t, err)
	return 200
}

func TestTheOwnerIsAnOperator(t *testing.T) {
	for name, tc := range map[string]struct {
		keys keys
		want int
	}{
		"closed znodes":       {nil, 200},
		"clients need SASL":   {requiredSASL, 200},
		"control is off":      {keys{"admin.control.enabled": "false"}, 503},
		"restore is off":      {keys{"admin.restore.enabled": "false"}, 503},
		"only restore is off": {keys{"admin.restore.enabled": "false", "admin.control.enabled": "true"}, 200},
		"another prefix":      {keys{"admin.commandURL": "/a/b"}, 200},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := startOnDisk(t, nil).restartWith(tc.keys)
				a := ownerOf(s)
				if got := statusOfChange(t, a); got != tc.want {
					t.Errorf("the owner gets %d", got)
				}
				if tc.want == 200 && !strings.Contains(s.host.Log.String(), "by=owner") {
					t.Error(s.host.Log.String())
				}
				a.AsOwner = false
				if got := statusOfChange(t, a); got != 403 {
					t.Errorf("a caller without a proof gets %d", got)
				}
			})
		})
	}
}

func TestOwnerHeaderNeedsItsProofFile(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startOnDisk(t, nil)
		r, err := http.NewRequest("GET", s.base+"/commands/usage", nil)
		must(t, err)
		r.Header.Set(owner.Header, "no-such-proof")
		res, err := s.client.Do(r)
		must(t, err)
		defer res.Body.Close()
		if res.StatusCode != 401 {
			t.Errorf("status %d", res.StatusCode)
		}
	})
}

// A command that is only off by default stays available to the owner, but not to other operators.
func TestCommandsEnabledOnlyForTheOwner(t *testing.T) {
	for name, tc := range map[string]struct {
		forOwner        bool
		change, restore int // an enabled restore goes on to reject the empty body
	}{
		"enabled for the owner": {true, 200, 400},
		"disabled for everyone": {false, 503, 503},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := startOnDisk(t, keys{"admin.restore.enabled": "false"})
				s.cfg.Admin.OwnerRestore = tc.forOwner
				s.cfg.Admin.OwnerControl = tc.forOwner
				s.want(request{path: "/commands/restore", auth: super, body: "snapshot"}, 503, "")
				s.want(request{path: "/commands/change_settings", auth: super, body: `{"maxCnxns":"7"}`}, 503, "")

				status := statusOfChange(t, ownerOf(s))
				if status != tc.change {
					t.Errorf("the owner's change: status %d, want %d", status, tc.change)
				}
				empty := httptest.NewRequest("POST", "/commands/restore", nil)
				err := s.restore(exchange{req: empty, caller: access.Caller{Owner: true}})
				got, _ := errors.AsType[refusal](err)
				if got.status != tc.restore {
					t.Errorf("the owner's restore: status %d, want %d", got.status, tc.restore)
				}
			})
		})
	}
}

func TestTheOwnerOverHTTPS(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		more := keys{"admin.forceHttps": "true"}
		maps.Copy(more, ca.Keys("ssl.quorum.", ca.Issue("server")))
		a := ownerOf(startOnDisk(t, more))
		a.TLS = func(string) *tls.Config { return ca.Client(nil) }
		if got := statusOfChange(t, a); got != 200 {
			t.Error(got)
		}
	})
}

// Such a caller may share the files, as over NFS.
func TestAnotherHostLearnsNothingAndGetsNothing(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := startOnDisk(t, nil)
		a, far := ownerOf(s), testnet.Of(t).ClientAt(netip.MustParseAddr("192.0.2.9"))
		a.Dial = func(ctx context.Context, _, addr string) (net.Conn, error) { return far.Dial(ctx, addr) }
		if got := statusOfChange(t, a); got != 403 {
			t.Error(got)
		}
		text, err := words.Client{Dial: a.Dial, Timeout: servertest.Patience}.Ask(t.Context(), s.host.Addr(), "lnge")
		if err != nil || strings.Contains(text, "Admin") {
			t.Errorf("%q, %v", text, err)
		}
		proofPlace := request{path: "/commands/" + ownerCommand}
		s.want(proofPlace, 200, "data_dir")
		s.client = &http.Client{Transport: &http.Transport{DialContext: a.Dial}}
		body := s.want(proofPlace, 200, "")
		if strings.Contains(body, "data_dir") {
			t.Errorf("another host learns the data directory: %s", body)
		}
	})
}

func TestTheOwnersTopShowsAllNames(t *testing.T) {
	for _, whitelist := range []string{"srvr", "*"} {
		testnet.Bubble(t, func(t *testing.T) {
			startOnDisk(t, nil) // another server of this host
			s := startOnDisk(t, keys{"4lw.commands.whitelist": whitelist})
			poller := busiest.New(words.Client{Dial: testnet.NetDial(t), Timeout: servertest.Patience}, []string{s.host.Addr()})
			showsName := func() bool {
				frame := poller.Poll(t.Context())
				return frame.Servers[0].Note == "" && slices.ContainsFunc(frame.Paths, func(r usage.Row) bool { return r.Name == "/billing/closed-name" })
			}
			if showsName() {
				t.Errorf("%s: anybody sees the name", whitelist)
			}
			poller.AsOwner()
			if !showsName() {
				t.Errorf("%s: the owner does not see the name", whitelist)
			}
		})
	}
}

func TestLocateRefusesAnotherServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		behindTunnel := startOnDisk(t, nil)
		time.Sleep(time.Second) // virtual time stands still during a start
		other := startOnDisk(t, nil)
		behindTunnel.zk.Admin().SetAdminURL(other.URL())
		a := ownerOf(other)
		c := words.Client{Dial: a.Dial, Timeout: servertest.Patience}
		if u, err := a.Locate(t.Context(), c, behindTunnel.host.Addr()); err == nil || !strings.Contains(err.Error(), "is not the admin server of") {
			t.Errorf("%v, %v", u, err)
		}
	})
}

// The port of StartForOwner is a real one, so a delay after refusals would take real time.
func TestTheOwnerNeedsNoAdminPort(t *testing.T) {
	host := servertest.Start(t, options(keys{"preAllocSize": "0", "authFailureMaxDelay": "0"}))
	web, err := StartForOwner(host.Local(), host.Local().Config(), slog.New(slog.DiscardHandler), new(slog.LevelVar))
	must(t, err)
	defer web.Close()
	s := &site{web, t, host, strings.TrimSuffix(web.URL(), "/commands"), httpClient(t, nil)}
	for name := range routes {
		q := requestFor(t, name)
		q.auth = root
		if res, _, err := s.try(q); name != ownerCommand && (err != nil || res.StatusCode < 400) {
			t.Errorf("%s is open to other users: %v", name, err)
		}
	}
	client := control.Admin{Authorization: "ip", AsOwner: true}
	u, err := client.Locate(t.Context(), words.Client{Timeout: servertest.Patience}, host.Addr())
	must(t, err)
	client.Servers = []string{u.String()}
	if got := statusOfChange(t, client); got != 200 {
		t.Error(got)
	}
}

func TestAChangeNamesTheMembersThatLackIt(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pppo", options(nil))
		for i, s := range e.Servers {
			e.Members[i] += ";" + s.Addr()
		}
		e.Start(1, 2, 3)
		e.Leader()
		var sites []*site
		for _, s := range e.Servers[:3] {
			servertest.Await(t, "a member that serves", s.Local().Admin().Serving)
			sites = append(sites, attach(t, s))
		}
		for _, values := range []map[string]*string{
			{"enforceQuota": new("true")}, {"limit.app": new("path:/app writes=5")}, {"limit.app": new("path:/app writes=6")}, {"limit.app": nil},
		} {
			for i, lacking := range []string{"[server 2 (127.0.0.1) server 3 (127.0.0.1)]", "[server 3 (127.0.0.1)]", "[]"} {
				a := adminOf(sites[i])
				done, err := a.Change(t.Context(), values)
				must(t, err)
				got := a.Others(t.Context(), done, slices.Collect(maps.Keys(values)))
				if want := "{" + lacking + " [server 4 (127.0.0.1)]}"; fmt.Sprint(got) != want {
					t.Errorf("%v at server %d: %v, want %s", values, i+1, got, want)
				}
			}
		}
	})
}
