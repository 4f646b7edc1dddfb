// SPDX-License-Identifier: Apache-2.0

package control

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
)

func TestNoAdviceToAskTheLeaderAfterItTookTheCommand(t *testing.T) {
	failing := func(status int, text string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch path.Base(r.URL.Path) {
			case "server_stats":
				fmt.Fprint(w, `{"command":"server_stats","version":"3.9.4-paddock-0.13.0"}`)
			case "leader":
				fmt.Fprint(w, `{"command":"leader","leader_id":2,"leader_ip":"zk2"}`)
			default:
				w.WriteHeader(status)
				fmt.Fprintf(w, `{"command":"handover","error":%q}`, text)
			}
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	const advice, lost = "the leader is server 2", "server 3 won the election instead of server 1"
	follower, leader := failing(http.StatusConflict, notLeader), failing(http.StatusInternalServerError, lost)

	_, err := Admin{Servers: []string{follower}}.HandOver(t.Context(), 1)
	if err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("at a follower: %v", err)
	}
	_, err = Admin{Servers: []string{follower, leader}}.HandOver(t.Context(), 1)
	if err == nil || !strings.Contains(err.Error(), lost) || strings.Contains(err.Error(), advice) {
		t.Errorf("at both: %v", err)
	}
}
