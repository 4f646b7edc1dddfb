// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"net/http"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

func TestHandOverToAChosenMember(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const route = "/api/v1/handover?to="
		e := startEnsemble(t)
		e.Leader()
		consoletest.For(t, e.Addr(), "").Do("POST", route+"1", nil).Want(http.StatusConflict, "--admin")

		known := consoletest.Ensemble(t, "default", e.Addr())
		for _, s := range e.Servers {
			known.Admin = append(known.Admin, startAdmin(t, s))
		}
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{known}})
		c.Get("/api/v1/ensemble").Want(http.StatusOK, `"admin":true`)
		c.Do("POST", route+"1", nil).Want(http.StatusOK, `"leader":"1"`)
		e.Leader()
		c.Do("POST", route, nil).Want(http.StatusBadRequest, "server ID")
		refused := c.Do("POST", route+"9", nil).Want(http.StatusConflict, "NoHandOver", "server 9 is not a member")
		if strings.Contains(refused.Body, "does not lead") {
			t.Errorf("the followers' errors bury the reason: %s", refused.Body)
		}

		local := consoletest.Ensemble(t, "default", e.Addr())
		local.Admin = known.Admin[1:2]
		refused = consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{local}}).Do("POST", route+"3", nil).
			Want(http.StatusConflict, "admin server of server 1", "Choose any member")
		if strings.Contains(refused.Body, "run the command") {
			t.Errorf("the advice is for the command line: %s", refused.Body)
		}

		// With a closed znode, only those who may read all znodes are operators.
		closed := []zk.ACL{{Scheme: "ip", ID: "192.0.2.1", Perms: zk.PermAll}}
		create(t, servertest.Connect(t, e.Addr(1)), "/closed", "", closed)
		c.Do("POST", route+"2", nil).Want(http.StatusForbidden, "admin.operators")
		if got := e.Leader(); got != 1 {
			t.Errorf("server %d leads", got)
		}
	})
}
