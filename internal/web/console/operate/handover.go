// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/probe/words"
	"paddock/internal/web/console/api"
)

// handOverTime is longer than a leader tries.
const handOverTime = 15 * time.Second

type handed struct {
	Leader int64  `json:"leader,string"`
	Answer string `json:"answer"`
}

func (o *Operator) handOver(c *api.Call) error {
	s := o.of(c.Ensemble)
	transfer := s.handToAny
	if c.R.URL.Query().Has("to") {
		transfer = handToChosen
	}
	done, err := transfer(c)
	s.overview.forget()
	if err != nil {
		return err
	}
	c.Log.Warn("transferred leadership", "ensemble", s.Name, "leader", done.Leader, "by", c.Who)
	return c.JSON(done)
}

func noHandOver(message string) *api.Error {
	return api.Errorf(http.StatusConflict, "NoHandOver", "%s", message)
}

// handToAny uses the word hand, which needs no identity.
func (s *state) handToAny(c *api.Call) (handed, error) {
	s.overview.forget()
	v, err := s.overview.get(c.Context(), freshFigures, s.takeOverview)
	if err != nil {
		return handed{}, err
	}
	i := slices.IndexFunc(v.Members, func(m member) bool { return m.Mode == "leader" })
	var addrs []string
	for _, m := range v.Members {
		if m.Mode == "leader" || i < 0 && m.State == words.NotReady { // with leaderServes=no, a leader is not ready
			addrs = append(addrs, m.Addr)
		}
	}
	switch {
	case v.roster.isBalanced():
		return handed{}, noHandOver(v.roster.note)
	case addrs == nil:
		return handed{}, noHandOver("none of the servers leads an ensemble")
	case i >= 0 && !v.Members[i].Paddock:
		return handed{}, noHandOver("the leader is Apache's server, which cannot transfer leadership").
			WithHint("Restart the leader, and the others elect a new one.")
	}
	client := s.Words()
	client.Timeout = handOverTime
	done, err := client.HandOver(c.Context(), addrs)
	if err != nil {
		return handed{}, noHandOver(err.Error()) // it says what to switch on
	}
	return handed{done.Leader, done.Answer}, nil
}

// handToChosen asks the leader's admin server, which decides by the caller's credentials.
func handToChosen(c *api.Call) (handed, error) {
	to, err := strconv.ParseInt(c.Query("to"), 10, 64)
	if err != nil {
		return handed{}, api.BadRequest(`the parameter "to" must be a server ID`)
	}
	if len(c.Ensemble.Admin) == 0 {
		return handed{}, noHandOver("the console knows no admin server of the ensemble " + c.Ensemble.Name).
			WithHint("To choose the next leader, start the console with --admin and every voter's admin server.")
	}
	done, err := withDigests(c, func(a control.Admin) (control.Handed, error) {
		return a.HandOver(c.Context(), to)
	})
	refusal, refused := errors.AsType[*control.Refusal](err)
	advised, hasAdvice := errors.AsType[*control.AdvisedError](err)
	switch {
	case hasAdvice && advised.Leader != "":
		return handed{}, noHandOver("only the leader can choose its successor, and the console cannot reach the " +
			"admin server of " + advised.Leader).
			WithHint("Choose any member instead, or start the console with every voter's admin server in --admin. " +
				"An admin server listens only on loopback unless admin.serverAddress is set.")
	case refused && (refusal.Status == http.StatusConflict || refusal.Status == http.StatusUnprocessableEntity):
		return handed{}, noHandOver(err.Error())
	case errors.Is(err, control.ErrNotPaddock), refused && refusal.Status == http.StatusNotFound:
		return handed{}, noHandOver(err.Error()).WithHint("Apache ZooKeeper cannot choose the next leader.")
	case err != nil:
		return handed{}, adminError(err)
	}
	return handed{done.Leader, fmt.Sprintf("server %d (%s) leads epoch %d", done.Leader, done.Host, done.Epoch)}, nil
}
