// SPDX-License-Identifier: Apache-2.0

package browse_test

import (
	"net/http"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/zk"
)

func TestUndoOfChosenSessions(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		const route, list = "/api/v1/history/undo", "/api/v1/history/undo-sessions"
		s.Create("/u", "", "/u/a", "1", "/u/b", "2", "/u/job", "", "/u/secret", "")
		since := s.Lock("/u/secret")
		s.Do("POST", "/api/v1/delete", object{"path": "/u/job"}).Want(http.StatusOK)
		s.ann.Do("POST", "/api/v1/delete", object{"path": "/u/secret"}).Want(http.StatusOK)
		s.Remove("/u/a", "/u/b")
		id := s.ZK.SessionID().String()

		s.ann.Get(list+"?path=/u&since="+since).Want(http.StatusOK, `"total":3`, "/u/secret")
		s.Get(list+"?path=/u&since="+since).Want(http.StatusOK, `"total":2`, `[{"session":"`+id, `"deletions":2`, `"loginAddress"`)
		consoletest.For(t, s.Servers+"/u", s.Dir).Get(list+"?path=/&since="+since).Want(http.StatusOK, `["/a","/b"]`)
		s.Get(list + "?path=/u").Want(http.StatusBadRequest)

		preview(s.Client, route, object{"path": "/u", "since": since}, "3 znodes to create")
		for _, bad := range [][]string{{}, {"x"}, {"0x1", id}} {
			s.Do("POST", route, object{"path": "/u", "since": since, "sessions": bad}).Want(http.StatusBadRequest)
		}
		s.Do("POST", route, object{"path": "/u", "since": since, "sessions": []string{id}}).Want(http.StatusOK)
		s.want("/u/a", "1")
		s.want("/u/job", missing)

		s.Do("POST", "/api/v1/delete", object{"path": "/u/a"}).Want(http.StatusOK)
		s.ann.Do("POST", "/api/v1/delete", object{"path": "/u"}).Want(http.StatusOK)
		s.Get(list+"?path=/u&byDepth=true&since="+since).Want(http.StatusOK, `["/u/a","/u/b"],"morePaths":0}]`)
	})
}

func TestUndoReportsOnlyReadableEphemerals(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		const route = "/api/v1/history/undo"
		s.Create("/u", "", "/u/secrets", "")
		for _, path := range []string{"/u/live", "/u/secret", "/u/secrets/open"} {
			if _, err := s.ZK.Create(t.Context(), path, nil, zk.OpenACL, zk.Ephemeral); err != nil {
				t.Fatal(err)
			}
		}
		s.Lock("/u/secret")
		since := s.Lock("/u/secrets")
		s.ann.Do("POST", "/api/v1/delete", object{"path": "/u"}).Want(http.StatusOK)

		preview(s.ann, route, object{"path": "/u", "since": since}, "/u/live, /u/secret, /u/secrets/open")
		for path, status := range map[string]int{"/u": http.StatusOK, "/u/live": http.StatusNotFound} {
			got := s.Do("POST", route, object{"path": path, "since": since}).Want(status, "may need a restart", s.ZK.SessionID().String())
			if strings.Contains(got.Body, "secret") {
				t.Errorf("the response names an unreadable znode: %s", got.Body)
			}
		}
	})
}

func TestUndoChecksTheCurrentACL(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		since := s.Create("/u", "", "/u/a", "old")
		s.Remove("/u/a")
		s.Create("/u/a", "new")
		s.Lock("/u/a")
		request := object{"path": "/u/a", "since": since}
		s.Do("POST", "/api/v1/history/undo", request).Want(http.StatusNotFound, "that you may read")
	})
}
