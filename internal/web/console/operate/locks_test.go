// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/internal/web/console/locks"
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
	testnet.Bubble(t, func(t *testing.T) {
		e := startEnsemble(t)
		leader := e.Leader()
		own, other := e.Server(leader%3+1), e.Server((leader+1)%3+1)
		holder, waiter := servertest.Connect(t, other.Addr()), servertest.Connect(t, own.Addr())
		began := time.Now().Truncate(time.Millisecond)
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

		c.Do("DELETE", sessionURL(holder)+"?dryRun=true", nil).Want(http.StatusOK, `"paths":["`+h.Path+`"]`)
		c.Do("DELETE", sessionURL(holder), nil).Want(http.StatusOK, `"ephemerals":1`)
		must(t, <-got)
		<-holder.Done()
		c.Do("POST", "/api/v1/locks/read", map[string]any{"paths": []string{"/jobs/报告", "/gone"}}).Want(http.StatusOK, `"waiting":0`, waiter.SessionID().String())
		c.Do("DELETE", "/api/v1/sessions/"+h.Session, nil).Want(http.StatusNotFound, "NoSession")
	})
}

func TestACallerGetsOnlyWhatItsCredentialsGive(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options(keys{"admin.operators": "ip:127.0.0.1", "preAllocSize": "0"}) // the console's address
		opt.OnDisk = true                                                            // the console's user owns the files
		s := servertest.Start(t, opt)
		holder := servertest.Connect(t, s.Addr())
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
	})
}

func TestEndSessionWithOperatorsOnly(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options(keys{"admin.operatorsOnly": "true", "admin.operators": "digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=", "preAllocSize": "0"})
		opt.OnDisk = true // the console's user owns the files
		s := servertest.Start(t, opt)
		holder := servertest.Connect(t, s.Addr())
		c := withAdmin(t, s, console.Options{})
		c.Do("DELETE", sessionURL(holder), nil).Want(http.StatusForbidden, "from admin.operators", "under Credentials", "paddock admin end-session 0x")
		c.As("digest:super:wrong").Do("DELETE", sessionURL(holder), nil).Want(http.StatusForbidden)
		c.As("digest:super:test").Do("DELETE", sessionURL(holder), nil).Want(http.StatusOK)
	})
}

func TestLocksSayWhatToSwitchOn(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(keys{"4lw.commands.whitelist": "srvr", "admin.control.enabled": "false"}))
		holder := servertest.Connect(t, s.Addr())
		hold(t, holder, "/lock")

		c := consoletest.For(t, s.Addr(), "")
		c.Get("/api/v1/locks?path=/").Want(http.StatusOK, `"id":"stuck"`, "add cons to 4lw.commands.whitelist", `"endHint"`)
		c.Do("DELETE", sessionURL(holder), nil).Want(http.StatusNotImplemented, "--admin")
		withAdmin(t, s, console.Options{}).Do("DELETE", sessionURL(holder), nil).Want(http.StatusNotImplemented, "admin.control.enabled=true")

		apache := testnet.ServeHTTP(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" {
				t.Error("credentials went to a server that cannot use them")
			}
			w.Write([]byte(`{"version": "3.9.5-293c895a, built on 2026-02-11", "command": "server_stats", "error": null}`))
		})
		e := consoletest.Ensemble(t, "default", s.Addr())
		e.Admin = []string{apache}
		consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}}).Do("DELETE", sessionURL(holder), nil).Want(http.StatusNotImplemented, "JMX")

		c.Get("/api/v1/locks?path=/none").Want(http.StatusNotFound)
		c.Get("/api/v1/locks?path=/&after=x").Want(http.StatusBadRequest)
		c.Do("DELETE", "/api/v1/sessions/1f", nil).Want(http.StatusBadRequest)
		c.Do("POST", "/api/v1/locks/read", map[string]any{"paths": []string{"x"}}).Want(http.StatusBadRequest)
		c.Do("POST", "/api/v1/locks/read", map[string]any{"paths": make([]string, 201)}).Want(http.StatusRequestEntityTooLarge)
	})
}

func TestSinceWhenALockIsHeld(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := consoletest.NewSite(t, true)
		holder := func() locks.Party {
			var found locks.Result
			s.Get("/api/v1/locks?path=/l").Into(&found)
			return found.Locks[0].Holders[0]
		}
		lookUp := func(path string) time.Time {
			var answer struct{ Held time.Time }
			s.Get("/api/v1/locks/held?path=" + path).Into(&answer)
			return answer.Held
		}
		later := func() time.Time { // than all before, by the server's clock, which has only milliseconds
			time.Sleep(time.Millisecond)
			return time.Now().Truncate(time.Millisecond)
		}
		const a, b, c, d = "/l/a-lock-0000000000", "/l/b-lock-0000000001", "/l/c-lock-0000000002", "/l/d-lock-0000000003"
		s.Create("/l", "", a, "", b, "", c, "")
		later()
		s.Remove(c)
		if h := holder(); !h.Held.Equal(h.Since) || !lookUp(a).Equal(h.Since) {
			t.Errorf("the first has never waited: %+v", h)
		}
		s.Get("/api/v1/locks/held?path="+b).Want(http.StatusConflict, "NoHolder")
		s.Get("/api/v1/locks/held?path=/l").Want(http.StatusConflict, "NoHolder")

		stale := t.TempDir()
		must(t, os.CopyFS(stale, os.DirFS(s.Dir)))
		from := later()
		s.Remove(a)
		to := later()
		s.Create(c, "")
		s.Remove(c) // it was no reason to wait
		if h, held := holder(), lookUp(b); !h.Held.IsZero() || held.Before(from) || !held.Before(to) {
			t.Errorf("the second holds since %v, want %v to %v: %+v", held, from, to, h)
		}
		consoletest.For(t, s.Servers, stale).Get("/api/v1/locks/held?path="+b).Want(http.StatusNotFound, "NotCovered")
		consoletest.For(t, s.Servers, "").Get("/api/v1/locks/held?path="+b).Want(http.StatusNotImplemented, "--from")

		s.Remove(b)
		s.Create(d, "")
		if h := holder(); !h.Held.Equal(h.Since) {
			t.Errorf("the last has found the lock free: %+v", h)
		}
	})
}

func TestLocksInPages(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := consoletest.NewSite(t, false)
		want := []string{"/a", "/a/b", "/a-b", "/c", "/c/锁"}
		for _, dir := range want {
			s.Create(dir, "", dir+"/x-lock-0000000001", "")
		}
		var got []string
		for page := (locks.Result{}); len(got) < 2*len(want); {
			query := url.Values{"path": {"/"}, "limit": {"2"}}
			if page.Next != "" {
				query.Set("after", page.Next)
			}
			page = locks.Result{}
			s.Get("/api/v1/locks?" + query.Encode()).Into(&page)
			for _, l := range page.Locks {
				got = append(got, l.Path)
			}
			if len(page.Locks) > 2 || page.Next == "" {
				break
			} else if page.Next == "/a/b" { // the place of a pause may go away
				s.Remove("/a/b/x-lock-0000000001", "/a/b")
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		s.Get("/api/v1/locks?path=/&limit=201").Want(http.StatusBadRequest)
	})
}

func TestSinceWhenSolrAndHadoopLead(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := consoletest.NewSite(t, true)
		const first, second, third = "/election/9-a-n_0000000000", "/election/8-b-n_0000000001", "/election/7-c-n_0000000002"
		s.Create("/election", "", first, "", second, "", third, "", "/ActiveStandbyElectorLock", "")
		created := time.Now().UTC().Format(time.TimeOnly)
		s.Get("/api/v1/locks/held?path="+second).Want(http.StatusConflict, "NoHolder")
		time.Sleep(2 * time.Second)
		s.Remove(first)
		freed := time.Now().UTC().Format(time.TimeOnly)
		time.Sleep(2 * time.Second)
		s.Remove(third)
		s.Get("/api/v1/locks/held?path="+second).Want(http.StatusOK, freed)
		s.Get("/api/v1/locks/held?path=/ActiveStandbyElectorLock").Want(http.StatusOK, created)
		s.Get("/api/v1/locks?path=/").Want(http.StatusOK, `"layout":"solr"`, `"layout":"hadoop"`)
	})
}

func TestApacheIsNotAdvisedAnAdminServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{apacheWith(t, "srvr")}})
		c.Do("DELETE", "/api/v1/sessions/0x1f", nil).Want(http.StatusNotImplemented, "JMX")
	})
}

func TestEndSessionRechecksItsPreview(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options(nil))
		c, holder := withAdmin(t, s, console.Options{}), servertest.Connect(t, s.Addr())
		hold(t, holder, "/job")
		var seen struct {
			Fingerprint string
			Paths       []string
		}
		target := sessionURL(holder) + "?lock=/job"
		c.Do("DELETE", target+"&dryRun=true", nil).Into(&seen)
		hold(t, holder, "/other")
		c.Do("DELETE", target+"&fingerprint="+seen.Fingerprint, nil).Want(http.StatusConflict, "Changed")
		must(t, holder.Delete(t.Context(), seen.Paths[0], zk.AnyVersion))
		c.Do("DELETE", target, nil).Want(http.StatusConflict, "NoHolder")

		target = sessionURL(holder) + "?lock=/other"
		c.Do("DELETE", target+"&dryRun=true", nil).Into(&seen)
		c.Do("DELETE", target+"&fingerprint="+seen.Fingerprint, nil).Want(http.StatusOK, `"ephemerals":1`)
	})
}
