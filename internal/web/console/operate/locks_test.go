// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/locks"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zk/recipes"
)

func hold(t *testing.T, c *zk.Client, path string) {
	t.Helper()
	_, err := recipes.NewLock(c, path, recipes.WithID("stuck")).Acquire(t.Context())
	must(t, err)
}

func sessionURL(c *zk.Client) string { return "/api/v1/sessions/" + c.SessionID().String() }

func TestAStuckHolderIsFoundAndEnded(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t)
	leader := e.Leader()
	own, other := e.Server(leader%3+1), e.Server((leader+1)%3+1)
	holder, waiter := connect(t, other.Addr()), connect(t, own.Addr())
	began := time.Now().Add(-time.Second)
	hold(t, holder, "/jobs/报告")
	got := make(chan error, 1)
	go func() {
		_, err := recipes.NewLock(waiter, "/jobs/报告").Acquire(t.Context())
		got <- err
	}()

	c := withAdmin(t, own, console.Options{}) // it finds the holder's member by itself
	var found locks.Result
	testutil.Await(t, "a waiter", func() bool {
		c.Get("/api/v1/locks?path=/").Into(&found)
		return len(found.Locks) == 1 && found.Locks[0].Waiting == 1
	})
	h := found.Locks[0].Holders[0]
	if h.ID != "stuck" || h.Session != holder.SessionID().String() || h.Server != other.Addr() || !strings.HasPrefix(h.Client, "127.0.0.1:") || h.Since.Before(began) {
		t.Errorf("the holder: %+v", h)
	}

	c.Do("DELETE", sessionURL(holder), nil).Want(http.StatusOK, `"ephemerals":1`)
	must(t, <-got)
	<-holder.Done()
	c.Do("POST", "/api/v1/locks/read", map[string]any{"paths": []string{"/jobs/报告", "/gone"}}).Want(http.StatusOK, `"waiting":0`, waiter.SessionID().String())
	c.Do("DELETE", "/api/v1/sessions/"+h.Session, nil).Want(http.StatusNotFound, "NoSession")
}

func TestACallerGetsOnlyWhatItsCredentialsGive(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, options(keys{"admin.operators": "ip:127.0.0.1"})) // the console's address
	holder := connect(t, s.Addr())
	must(t, holder.AddAuth(t.Context(), "digest", []byte("ann:secret")))
	create(t, holder, "/closed", "", zk.CreatorAllACL)
	hold(t, holder, "/closed/lock")

	c := withAdmin(t, s, console.Options{})
	ann := c.As("digest:ann:secret").As("digest:bob:other")
	c.Get("/api/v1/locks?path=/").Want(http.StatusOK, `"locks":[]`, `"unreadable":1`)
	c.Get("/api/v1/locks?path=/closed").Want(http.StatusForbidden)
	ann.Get("/api/v1/locks?path=/").Want(http.StatusOK, `"path":"/closed/lock"`)
	if body := c.Get("/api/v1/space?path=/").Want(http.StatusOK, `"unreadable":1`).Body; strings.Contains(body, "/closed/") {
		t.Errorf("the map shows what is closed: %s", body)
	}
	ann.Get("/api/v1/space?path=/").Want(http.StatusOK, `"/closed/lock"`, `"unreadable":0`)

	c.Do("DELETE", sessionURL(holder), nil).Want(http.StatusForbidden, "admin.operators")
	withAdmin(t, s, console.Options{ReadOnly: true}).As("digest:ann:secret").Do("DELETE", sessionURL(holder), nil).Want(http.StatusForbidden, "ReadOnly")
	ann.Do("DELETE", sessionURL(holder), nil).Want(http.StatusOK)
	if log := s.Log.String(); !strings.Contains(log, "ended a session") || !strings.Contains(log, "by=digest:ann") {
		t.Errorf("the server's log: %s", log)
	}
}

func TestLocksSayWhatToSwitchOn(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, options(keys{"4lw.commands.whitelist": "srvr", "admin.control.enabled": "false"}))
	holder := connect(t, s.Addr())
	hold(t, holder, "/lock")

	c := consoletest.For(t, s.Addr(), "")
	c.Get("/api/v1/locks?path=/").Want(http.StatusOK, `"id":"stuck"`, "add cons to 4lw.commands.whitelist", `"endHint"`)
	c.Do("DELETE", sessionURL(holder), nil).Want(http.StatusNotImplemented, "--admin")
	withAdmin(t, s, console.Options{}).Do("DELETE", sessionURL(holder), nil).Want(http.StatusNotImplemented, "admin.control.enabled=true")

	apache := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("credentials went to a server that cannot use them")
		}
		w.Write([]byte(`{"version": "3.9.5-293c895a, built on 2026-02-11", "command": "server_stats", "error": null}`))
	}))
	defer apache.Close()
	e := consoletest.Ensemble(t, "default", s.Addr())
	e.Admin = []string{apache.URL}
	consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}}).Do("DELETE", sessionURL(holder), nil).Want(http.StatusNotImplemented, "JMX")

	c.Get("/api/v1/locks?path=/none").Want(http.StatusNotFound)
	c.Get("/api/v1/locks?path=/&after=x").Want(http.StatusBadRequest)
	c.Do("DELETE", "/api/v1/sessions/1f", nil).Want(http.StatusBadRequest)
	c.Do("POST", "/api/v1/locks/read", map[string]any{"paths": []string{"x"}}).Want(http.StatusBadRequest)
	c.Do("POST", "/api/v1/locks/read", map[string]any{"paths": make([]string, 201)}).Want(http.StatusRequestEntityTooLarge)
}
