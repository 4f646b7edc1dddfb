// SPDX-License-Identifier: Apache-2.0

package console

import (
	"log/slog"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/test/testutil"
	"paddock/internal/web/console/api"
)

// The sleeps move the clock of synctest, and take no time.
func TestVisitsEnd(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := register{visits: map[string]*visit{}}
		var ids []string
		for range maxVisits {
			ids = append(ids, r.replace("made up", &caller{token: true}, false))
			time.Sleep(time.Second)
		}
		idlest := r.visits[ids[1]]
		r.find(ids[0])
		r.replace("", &caller{}, true)
		if r.find(ids[0]) == nil || r.find(ids[1]) != nil || idlest.ctx.Err() == nil || r.find("made up") != nil {
			t.Error("the idlest visit must make room, and no other")
		}
		testutil.SkipTime(t, visitTime)
		if r.find(ids[0]) == nil || r.find(ids[2]) != nil {
			t.Error("a visit must last from its last request")
		}
	})
}

func TestWhichReadsEndWithTheirVisit(t *testing.T) {
	for name, tc := range map[string]struct {
		kind      api.Kind
		next      *caller
		newCookie bool
		ends      bool
	}{
		"a read, at new credentials":   {api.Quick, &caller{}, false, false},
		"a search, at new credentials": {api.Long, &caller{}, false, true},
		"a stream, at new credentials": {api.Stream, &caller{}, false, true},
		"a read, at another login":     {api.Quick, &caller{}, true, true},
		"a read, at a logout":          {api.Quick, nil, true, true},
	} {
		testutil.VirtualTime(t, func(t *testing.T) {
			r := register{visits: map[string]*visit{}}
			id := r.replace("", &caller{}, true)
			ended := false
			defer cancelReadAfter(r.find(id).ctx, tc.kind, func() { ended = true })()
			r.replace(id, tc.next, tc.newCookie)
			synctest.Wait()
			if ended != tc.ends {
				t.Errorf("%s: the read ends: %v", name, ended)
			}
		})
	}
}

func TestGuessesAreSlowedDown(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		c := New(Options{Ensembles: []*api.Ensemble{{Users: []string{"u:right"}}}, Log: slog.New(slog.DiscardHandler)})
		defer c.Close()
		try := func(address, login string) (bool, time.Duration) {
			r, began := httptest.NewRequest("GET", "/", nil), time.Now()
			r.RemoteAddr = address
			return c.prove(r, new(caller), "", login), time.Since(began)
		}
		for range 20 {
			try("127.0.0.2:1", "u:wrong")
		}
		for address, want := range map[string]time.Duration{"127.0.0.2:2": maxGuessDelay, "127.0.0.3:1": 0} {
			if ok, took := try(address, "u:right"); !ok || took != want {
				t.Errorf("%s: %t after %v", address, ok, took)
			}
		}
	})
}
