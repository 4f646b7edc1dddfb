// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"testing"
	"testing/synctest"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

func TestRestoreExpiresSessions(t *testing.T) {
	for name, start := range map[string]func(*testing.T) *servertest.Server{
		"standalone": func(t *testing.T) *servertest.Server { return servertest.Start(t, settings()) },
		"ensemble": func(t *testing.T) *servertest.Server {
			e := servertest.NewEnsemble(t, "ppp", settings())
			e.Start()
			return e.Server(e.Leader())
		},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := start(t)
				owner := connect(t, s)
				_, err := owner.Create(t.Context(), "/lock", nil, zk.OpenACL, zk.Ephemeral)
				must(t, err)
				at := past.AtZxid(create(t, s, "/early"))
				create(t, s, "/late")
				synctest.Wait() // the followers can commit a write before the leader has logged it

				to := adminOf(t, s)
				r, err := RestoreOnline(t.Context(), &past.Files{DataDir: s.DataDir}, at, to, RestoreOptions{ExpireSessions: true})
				must(t, err)
				servertest.Await(t, "the session's expiry", func() bool { return owner.State() == zk.Expired })
				wantChildren(t, "early", s)

				kept, err := past.Open(r.Kept)
				must(t, err)
				state, err := kept.Tree(t.Context(), past.Moment{})
				must(t, err)
				defer state.Close()
				if got := state.Summary().Znodes; got != r.Znodes+2 {
					t.Errorf("%s has %d znodes, want the %d restored ones, /lock and /late", r.Kept, got, r.Znodes)
				}
			})
		})
	}
}
