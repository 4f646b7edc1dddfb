// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/ops/probe/control"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

func adminOf(sites ...*site) control.Admin {
	a := control.Admin{Authorization: root, Dial: testnet.NetDial(sites[0].t)}
	for _, s := range sites {
		a.Servers = append(a.Servers, s.base)
	}
	return a
}

func change(body string) request {
	return request{path: "/commands/change_settings", auth: root, body: body}
}

func startEnsemble(t *testing.T, roles string, more keys) (*servertest.Ensemble, []*site) {
	e := servertest.NewEnsemble(t, roles, options(more))
	e.Start()
	e.Leader()
	var sites []*site
	for _, host := range e.Servers {
		sites = append(sites, attach(t, host))
	}
	return e, sites
}

func TestAnyMemberEndsAnySession(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "pppo", nil)
		for i, at := range e.Servers {
			s, witness := sites[i], connect(t, at)
			for _, home := range e.Servers {
				victim := connect(t, home)
				_, err := victim.Create(t.Context(), "/lock", nil, open, zk.Ephemeral)
				must(t, errors.Join(err, witness.Sync(t.Context(), "/")))
				id := victim.SessionID()
				ended, err := adminOf(s).EndSession(t.Context(), id)
				must(t, err)
				if _, exists, err := witness.Exists(t.Context(), "/lock"); exists || err != nil || ended.Ephemerals != 1 {
					t.Fatalf("server %d for a client of %d: %+v, exists=%t, %v", at.ID, home.ID, ended, exists, err)
				}
				testutil.Await(t, "the client's expiry", func() bool { return victim.State() == zk.Expired })
				s.want(request{path: "/commands/end_session", auth: root, body: fmt.Sprintf(`{"session":%d}`, int64(id))}, 404, "no such session")
			}
		}
	})
}

func TestASessionIsEndedThroughAnElection(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "ppp", nil)
		leader := e.Leader()
		at := e.Server(leader%3 + 1)
		victim := connect(t, at)
		sites[leader-1].Close()
		e.Kill(leader)
		ctx, cancel := context.WithTimeout(t.Context(), testutil.Patience)
		defer cancel()
		_, err := at.Local().EndSession(ctx, victim.SessionID())
		must(t, err)
		testutil.Await(t, "the client's expiry", func() bool { return victim.State() == zk.Expired })
	})
}

func TestALocalSessionIsEndedByItsMember(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "pp", keys{"localSessionsEnabled": "true"})
		victim := connect(t, e.Server(2))
		ended, err := adminOf(sites...).EndSession(t.Context(), victim.SessionID())
		if err != nil || !strings.HasSuffix(sites[1].base, ended.Server) {
			t.Fatal(ended, err)
		}
		testutil.Await(t, "the client's expiry", func() bool { return victim.State() == zk.Expired })
	})
}

func TestCloseConnection(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, nil)
		victim, bystander := connect(t, s.host), connect(t, s.host)
		events, others := victim.SessionEvents(), bystander.SessionEvents()
		closed, err := adminOf(s).CloseConnection(t.Context(), victim.SessionID().String())
		must(t, err)
		for (<-events).State != zk.Disconnected {
		}
		for (<-events).State != zk.Connected {
		}
		for len(others) > 0 {
			if (<-others).State == zk.Disconnected {
				t.Error("another client was disconnected")
			}
		}
		if _, err := adminOf(s).CloseConnection(t.Context(), closed.Address); err == nil || !strings.Contains(err.Error(), "no such connection") {
			t.Errorf("the old address: %v", err)
		}
		again, err := adminOf(s).CloseConnection(t.Context(), s.zk.Pipe().Clients()[0].Peer)
		if err != nil || again.Session != bystander.SessionID().String() {
			t.Errorf("by address: %+v, %v", again, err)
		}
		if log := s.host.Log.String(); !strings.Contains(log, "closed a connection") || !strings.Contains(log, "by=digest:root") || strings.Contains(log, "secret") {
			t.Error(log)
		}
	})
}

func TestFollowers(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "pppo", nil)
		leader := e.Leader()
		slow := leader%3 + 1
		awaitState := func(id int, want string) (found control.Follower) {
			t.Helper()
			testutil.Await(t, fmt.Sprint("server ", id, ": ", want), func() bool {
				l, err := adminOf(sites[3], sites[leader-1]).Followers(t.Context())
				if must(t, err); l.ID != int64(leader) || len(l.Followers) != 3 {
					t.Fatalf("%+v", l)
				}
				found = l.Followers[slices.IndexFunc(l.Followers, func(f control.Follower) bool { return f.ID == int64(id) })]
				got := found.Role + " " + found.State
				if found.Lag != nil {
					got += fmt.Sprint(" ", *found.Lag)
				}
				return got == want
			})
			return found
		}
		c := connect(t, e.Server(leader))
		awaitState(4, "observer synced")
		awaitState(slow, "follower synced 0")

		sites[slow-1].Close()
		e.Stop(slow)
		_, err := c.Create(t.Context(), "/missed", nil, open, 0)
		must(t, err)
		awaitState(slow, "follower not-connected")
		e.Start(slow)
		link := awaitState(slow, "follower synced 0") // it has acknowledged no single proposal

		_, err = adminOf(sites[leader-1]).CloseConnection(t.Context(), link.Address)
		must(t, err)
		testutil.Await(t, "a new link", func() bool { return awaitState(slow, "follower synced 0").Address != link.Address })
	})
}

func TestChangesTakeEffect(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, keys{"maxSessionTimeout": "30000", "4lw.commands.whitelist": "*"})
		dial := func() (*zk.Client, error) {
			c, err := zk.Connect(t.Context(), s.host.Addr(), zk.WithDialer(testnet.Dialer(t)), zk.WithSessionTimeout(time.Minute), zk.WithConnectRounds(1))
			if err == nil {
				t.Cleanup(func() { c.Close() })
			}
			return c, err
		}
		old, err := dial()
		must(t, err)
		for _, limit := range []string{`"maxClientCnxns":1`, `"maxCnxns":"1"`, `"connection_throttle_tokens":1,"connection_throttle_weight_enabled":true,"connection_throttle_global_session_weight":1,"connection_throttle_fill_count":0`} {
			s.want(change("{"+limit+"}"), 200, "change_settings at")
			_, first := dial()
			if _, second := dial(); first == nil && second == nil {
				t.Errorf("%s lets all clients in", limit)
			}
			s.want(change(`{"maxClientCnxns":null,"maxCnxns":null,"connection_throttle_tokens":null}`), 200, `"origin" : "default"`)
		}

		s.want(change(`{"maxSessionTimeout":20000}`), 200, `"value" : "20000"`)
		s.want(request{path: "/commands/conf"}, 200, `"max_session_timeout" : 20000`)
		if c, err := dial(); err != nil || c.SessionTimeout() != 20*time.Second || old.SessionTimeout() != 30*time.Second {
			t.Errorf("a new client: %v", err)
		}
		if log := s.host.Log.String(); !strings.Contains(log, "key=maxSessionTimeout from=30000 to=20000 by=digest:root") {
			t.Error(log)
		}

		s.want(change(`{"nio.sessionlessCnxnTimeout":1}`), 200, "")
		silent, err := testnet.Dialer(t)(t.Context(), s.host.Addr())
		must(t, err)
		defer silent.Close()
		testutil.Await(t, "the new timeout", func() bool { return strings.Contains(s.host.Log.String(), "no session after 1ms") })

		s.want(change(`{"largeRequestThreshold":100,"largeRequestMaxBytes":200}`), 200, "")
		if _, err := old.Create(t.Context(), "/large", make([]byte, 300), open, 0); !errors.Is(err, zk.ErrConnectionLoss) {
			t.Errorf("a large request: %v", err)
		}
	})
}

func TestEnforceQuotaChangesUnderALeader(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, sites := startEnsemble(t, "ppp", nil)
		c := connect(t, e.Server(e.Leader()%3+1))
		_, err := c.Create(t.Context(), "/leak", nil, open, 0)
		must(t, err)
		_, err = c.Create(t.Context(), "/zookeeper/quota/leak", nil, open, 0)
		must(t, err)
		for _, znode := range [][2]string{{"limits", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1"}, {"stats", "count=0,bytes=0"}} {
			_, err = c.Create(t.Context(), "/zookeeper/quota/leak/zookeeper_"+znode[0], []byte(znode[1]), open, 0)
			must(t, err)
		}
		for _, step := range []struct {
			value *string
			want  error
		}{{new("false"), nil}, {new("true"), zk.ErrQuotaExceeded}, {nil, nil}} {
			_, err := adminOf(sites...).Change(t.Context(), map[string]*string{"enforceQuota": step.value})
			must(t, err)
			if _, err := c.Create(t.Context(), "/leak/n", nil, open, zk.Sequential); !errors.Is(err, step.want) {
				t.Errorf("a create gets %v, want %v", err, step.want)
			}
		}
	})
}

func TestWrongCommandsChangeNothing(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, keys{"admin.rateLimiterIntervalInMS": "300000", "admin.restore.enabled": "false", "admin.control.enabled": "true"})
		before := s.want(request{path: "/commands/settings"}, 200, "")
		for body, text := range map[string]string{
			`{"maxCnxns":5,"tickTime":1}`:          "tickTime: changes only with a restart",
			`{"maxCnxns":5,"maxClientCnxn":1}`:     "did you mean maxClientCnxns",
			`{"maxCnxns":"many"}`:                  "not a whole number",
			`{"maxCnxns":[1]}`:                     "not a whole number",
			`{"maxSessionTimeout":60}`:             "must not be larger",
			`{"minSessionTimeout":4}`:              "less than a tick",
			`{"largeRequestThreshold":1e3}`:        "not a whole number",
			`{"largeRequestThreshold":2000000000}`: "must not be above",
			`{}`:                                   "JSON object",
			`{"maxCnxns":5} x`:                     "JSON object",
		} {
			s.want(change(body), 400, text)
		}
		s.want(request{path: "/commands/change_settings?maxCnxns=5", auth: root}, 500, "Wrong method")
		s.want(request{path: "/commands/end_session", auth: root, body: `{"session":"1f"}`}, 400, "not a session ID")
		s.want(request{path: "/commands/end_session", auth: root, body: `{"id":"0x1"}`}, 400, "the field session")
		s.want(request{path: "/commands/close_connection", auth: root, body: `{"connection":"127.0.0.1"}`}, 400, "IP:PORT")
		s.want(request{path: "/commands/followers"}, 200, "alone")
		atClientPort := control.Admin{Servers: []string{s.host.Addr()}, Dial: testnet.NetDial(t)}
		if _, err := atClientPort.Followers(t.Context()); err == nil || !strings.Contains(err.Error(), "client port") {
			t.Errorf("at the client port: %v", err)
		}
		if after := s.want(request{path: "/commands/settings"}, 200, ""); after != before {
			t.Error("the settings have changed")
		}
		s.want(change(`{"maxCnxns":5}`), 200, "")
		s.want(change(`{"maxCnxns":5}`), 200, "") // without the interval of restore

		for _, key := range []string{"admin.control.enabled", "admin.restore.enabled"} {
			off := start(t, keys{key: "false", "admin.operators": digestOf(root).String()})
			for _, name := range []string{"end_session", "close_connection", "change_settings", "keep_members", "handover"} {
				q := guarded[name].request
				q.auth = root
				off.want(q, 503, "admin.control.enabled")
			}
		}
	})
}

func TestSettingsInForce(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const hash = "D/InIHSb7yEEbrWz8b9l71RjZJU="
		s := start(t, keys{"tickTime": "500", "DigestAuthenticationProvider.superDigest": "super:" + hash, "ssl.keyStore.password": "hush",
			"my.token": "hush", "syncLimit": "7", "admin.operators": "digest:op:" + hash})
		if body := s.want(request{path: "/commands/settings"}, 200, ""); strings.Contains(body, hash) || strings.Contains(body, "hush") {
			t.Error(body)
		}
		s.want(request{method: "PUT", path: "/loglevel", body: "debug", auth: root}, 200, "")
		dir := filepath.Dir(s.cfg.ConfigFile) + string(filepath.Separator)
		all, err := adminOf(s).Settings(t.Context())
		must(t, err)
		for key, want := range map[string]string{
			"tickTime":              "500 zoo.cfg:",
			"minSessionTimeout":     "1000 derived true false",
			"snapCount":             "100000 default false false",
			"syncLimit":             "false true",
			"ssl.keyStore.password": "**** zoo.cfg:",
			"admin.serverPort":      s.base[strings.LastIndex(s.base, ":")+1:] + " derived",
			"log.level":             "DEBUG PUT /loglevel",
		} {
			set := all[0].Settings[slices.IndexFunc(all[0].Settings, func(s config.Setting) bool { return s.Key == key })]
			if got := fmt.Sprint(set.Value, " ", strings.TrimPrefix(set.Origin, dir), " ", set.Changeable, set.Unused); !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %s", key, got, want)
			}
		}
	})
}
