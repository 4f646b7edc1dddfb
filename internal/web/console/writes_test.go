// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

// A loggedSite has a console with files and with the users alice and bob, who share one session.
type loggedSite struct {
	*consoletest.Site
	alice, bob *consoletest.Client

	mu  sync.Mutex
	log strings.Builder
}

func newLoggedSite(t *testing.T, site *consoletest.Site) *loggedSite {
	s := &loggedSite{Site: site}
	e := consoletest.Ensemble(t, "default", s.Servers)
	e.From, e.Users = s.Dir, []string{"alice:one", "bob:two"}
	c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}, Log: slog.New(slog.NewTextHandler(s, nil))})
	as := func(user string) *consoletest.Client {
		return c.With("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user)))
	}
	s.alice, s.bob = as("alice:one"), as("bob:two")
	return s
}

func (s *loggedSite) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(p)
}

// takeLog returns what was logged since the last call.
func (s *loggedSite) takeLog() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.log.Reset()
	return s.log.String()
}

type authoredChange struct{ Zxid, Path, Login string }

func (s *loggedSite) history(query string) []authoredChange {
	var page struct{ Changes []authoredChange }
	s.bob.Get("/api/v1/history?path=/&" + query).Want(http.StatusOK).Into(&page)
	return page.Changes
}

func TestEveryWriteHasItsLogin(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		type object = map[string]any
		s := newLoggedSite(t, consoletest.AnySite(t, false))
		first := s.Create("/a", "old", "/a/b", "")
		open := []object{{"scheme": "world", "id": "anyone", "perms": "cdrwa"}}
		var session struct{ ID string }
		s.alice.Do("POST", "/sessions/v1?expire=600", nil).Want(http.StatusCreated).Into(&session)
		for _, w := range []struct {
			method, target string
			body           any
			logged         string
		}{
			{"PUT", "/znodes/v1/a", nil, "op=setData path=/a "},
			{"POST", "/znodes/v1/a?name=c", nil, "path=/a/c "},
			{"DELETE", "/znodes/v1/a/c", nil, "op=delete path=/a/c "},
			{"PUT", "/acls/v1/a", object{"acl": open}, "op=setACL path=/a "},
			{"POST", "/multi/v1", object{"ops": []object{{"op": "create", "path": "/m"}, {"op": "set", "path": "/a"}}}, "op=multi path=/m,/a "},
			{"POST", "/znodes/v1/?name=e&ephemeral=true&session=" + session.ID, nil, "path=/e "},
			{"DELETE", "/sessions/v1/" + session.ID, nil, "op=closeSession "},
			{"POST", "/api/v1/znode", object{"path": "/n"}, "path=/n "},
			{"POST", "/api/v1/history/restore", object{"path": "/a", "at": first}, "op=setData path=/a "},
			{"POST", "/api/v1/copy", object{"path": "/a", "target": "/copy"}, "path=/copy "},
			{"POST", "/api/v1/move", object{"path": "/copy", "target": "/moved"}, "path=/copy,/moved "},
			{"DELETE", "/znodes/v1/moved?recursive=true", nil, "path=/moved "},
			{"POST", "/api/v1/delete", object{"path": "/a"}, `request="POST /api/v1/delete" op=multi path=/a `},
			{"POST", "/api/v1/history/undo", object{"path": "/a/b", "since": first}, "path=/a/b "},
		} {
			before := s.history("limit=1")[0].Zxid
			answer := s.alice.Do(w.method, w.target, w.body)
			log, newest := s.takeLog(), s.history("limit=1")[0]
			if newest.Zxid == before || newest.Login != "alice" {
				t.Errorf("%s %s: History ends with %+v; the answer was %s", w.method, w.target, newest, answer.Body)
			}
			for _, want := range []string{"msg=write login=alice address=", w.logged, "zxid=" + newest.Zxid + "\n"} {
				if !strings.Contains(log, want) {
					t.Errorf("%s %s: the log lacks %q:\n%s", w.method, w.target, want, log)
				}
			}
		}

		s.alice.Do("POST", "/api/v1/delete", object{"path": "/a", "dryRun": true}).Want(http.StatusOK)
		s.alice.Do("DELETE", "/znodes/v1/missing", nil).Want(http.StatusNotFound)
		s.alice.Do("POST", "/multi/v1", object{"ops": []object{{"op": "set", "path": "/a"}, {"op": "delete", "path": "/missing"}}}).Want(http.StatusNotFound)
		if log := s.takeLog(); log != "" {
			t.Errorf("nothing was written, and the log has:\n%s", log)
		}
	})
}

func TestLoginsThatShareASessionAreToldApart(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		const each = 10
		s := newLoggedSite(t, consoletest.AnySite(t, false))
		var writers sync.WaitGroup
		for name, c := range map[string]*consoletest.Client{"alice": s.alice, "bob": s.bob} {
			for i := range each {
				writers.Go(func() { c.Do("POST", fmt.Sprintf("/znodes/v1/?name=%s-%d", name, i), nil) })
			}
		}
		writers.Wait()
		s.Create("/direct", "")
		for _, name := range []string{"alice", "bob"} {
			changes := s.history("author=" + name)
			for _, c := range changes {
				if c.Login != name || !strings.HasPrefix(c.Path, "/"+name) {
					t.Errorf("among the changes of %s is %+v", name, c)
				}
			}
			if len(changes) != each {
				t.Errorf("%s has %d changes, want %d", name, len(changes), each)
			}
		}
		if direct := s.history("limit=1")[0]; direct.Login != "" {
			t.Errorf("another client's change is %+v", direct)
		}
	})
}

func TestWritesWithFewSessions(t *testing.T) {
	for _, tt := range []struct {
		limit      int
		credential string
		authors    int
	}{{1, "", 1}, {2, "", 2}, {2, "digest:ann:secret", 1}, {3, "digest:ann:secret", 2}} {
		testnet.Bubble(t, func(t *testing.T) {
			s := consoletest.NewSite(t, false)
			e := consoletest.Ensemble(t, "default", s.Servers)
			e.From, e.Users = s.Dir, []string{"alice:one", "bob:two"}
			c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}, MaxSessions: tt.limit})
			if tt.credential != "" {
				c = c.As(tt.credential)
			}
			sessions := map[string]bool{}
			for _, user := range e.Users {
				as := c.With("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user)))
				s.Create("/a", "")
				as.Do("POST", "/api/v1/delete", map[string]any{"path": "/a"}).Want(http.StatusOK)
				var page struct{ Changes []struct{ Session string } }
				as.Get("/api/v1/history?path=/a").Into(&page)
				sessions[page.Changes[0].Session] = true
			}
			if len(sessions) != tt.authors {
				t.Errorf("%+v: the sessions are %v", tt, sessions)
			}
		})
	}
}

func TestWriteWithoutAReplyIsLogged(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newLoggedSite(t, consoletest.NewSite(t, false))
		s.alice.Get("/znodes/v1/").Want(http.StatusOK) // the session is open
		s.Server.SlowDisk(time.Second)
		s.alice.HTTP.Timeout = time.Second / 2
		request, _ := http.NewRequest("PUT", s.alice.URL+"/znodes/v1/", nil)
		request.Header = s.alice.Header
		if answer, err := s.alice.HTTP.Do(request); err == nil {
			answer.Body.Close()
			t.Fatal("the write has not waited for the disk")
		}
		time.Sleep(time.Second)
		if log := s.takeLog(); !strings.Contains(log, "login=alice") || !strings.Contains(log, "result=unknown") {
			t.Errorf("the log has:\n%s", log)
		}
	})
}
