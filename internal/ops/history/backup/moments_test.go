// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/probe/control"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func adminOf(t *testing.T, s *servertest.Server) control.Admin {
	return control.Admin{Dial: testnet.NetDial(t), Servers: []string{startAdmin(t, s)}, Authorization: "ip"}
}

// idleMoment returns a time at which no transaction happens.
func idleMoment() past.Moment {
	time.Sleep(time.Second)
	defer time.Sleep(time.Second)
	return past.AtTime(time.Now())
}

func TestRestoreToAWrongTimeIsCorrected(t *testing.T) {
	for name, start := range map[string]func(*testing.T) (leader func() *servertest.Server){
		"a single server": func(t *testing.T) func() *servertest.Server {
			s := servertest.Start(t, settings())
			return func() *servertest.Server { return s }
		},
		"an ensemble": func(t *testing.T) func() *servertest.Server {
			e := servertest.NewEnsemble(t, "ppp", settings())
			e.Start()
			return func() *servertest.Server { return e.Server(e.Leader()) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				lastYear := past.AtTime(time.Now().AddDate(-1, 0, 0))
				leader := start(t)
				to, files := adminOf(t, leader()), &past.Files{DataDir: leader().DataDir}
				create(t, leader(), "/first")
				wrong := idleMoment()
				create(t, leader(), "/second")

				_, err := RestoreOnline(t.Context(), files, lastYear, to, RestoreOptions{})
				wantError(t, err, "before the first transaction")
				_, err = undo.At(t.Context(), files, "/", lastYear)
				wantError(t, err, "before the first transaction")
				wantChildren(t, "first second", leader())

				right := idleMoment() // after the last transaction
				_, err = RestoreOnline(t.Context(), files, wrong, to, RestoreOptions{})
				must(t, err)
				wantChildren(t, "first", leader())
				_, err = undo.Find(t.Context(), files, past.Query{Path: "/", Since: lastYear}, undo.Kinds{})
				if !errors.Is(err, undo.ErrNothingDeleted) || strings.Contains(err.Error(), "lack") {
					t.Errorf("undo takes the restore for lost logs: %v", err)
				}

				_, err = RestoreOnline(t.Context(), files, right, to, RestoreOptions{})
				must(t, err)
				wantChildren(t, "first second", leader())
			})
		})
	}
}

func TestFilesThatBeginTooLateNameHandover(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", settings())
		e.Start()
		leader, emptied := e.Server(e.Leader()), e.Server(e.Leader()%3+1)
		first := create(t, leader, "/first")
		create(t, leader, "/second")
		synctest.Wait() // the followers can commit a write before the leader has logged it
		_, err := RestoreOnline(t.Context(), &past.Files{DataDir: leader.DataDir}, past.Moment{}, adminOf(t, leader), RestoreOptions{})
		must(t, err)
		empty(t, emptied)
		e.Start(emptied.ID)
		to := adminOf(t, e.Server(e.Leader()))
		_, err = RestoreOnline(t.Context(), &past.Files{DataDir: emptied.DataDir}, past.AtZxid(first), to, RestoreOptions{})
		wantError(t, err, "paddock handover")
	})
}
