// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"errors"
	"net/http"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/members"
	"paddock/internal/web/console/api"
	"paddock/internal/web/console/locks"
	"paddock/zk"
)

// One call reads no more than this.
const (
	maxZnodes = 20_000
	maxLocks  = 200
)

const (
	hintAdmin  = "To end sessions, start the console with --admin and the addresses of paddock's admin servers."
	hintApache = "Apache's server ends a session only through JMX. To free the lock, stop its holder or delete its znode."
)

// endHint says why the console cannot end sessions, or is "".
func (s *state) endHint(ctx context.Context) string {
	paddock, apache := s.kinds(ctx)
	switch {
	case apache && !paddock:
		return hintApache
	case len(s.Admin) == 0:
		return hintAdmin
	}
	return ""
}

type seats struct {
	bySession map[string]members.Seat
	notes     []string
}

func (o *Operator) findLocks(c *api.Call) error {
	search := locks.Search{After: c.Query("after"), Znodes: maxZnodes}
	var err error
	if search.Root, err = c.Path(); err != nil {
		return err
	}
	if search.Locks, err = c.Int("limit", maxLocks, 1, maxLocks); err != nil {
		return err
	}
	if err := zk.CheckPath(search.After); err != nil && search.After != "" {
		return err
	}
	return o.answerLocks(c, func(client *zk.Client) (locks.Result, error) {
		search.Old = c.Ensemble.Before(client, 6)
		return locks.Find(c.Context(), client, search)
	})
}

func (o *Operator) readLocks(c *api.Call) error {
	var body struct{ Paths []string }
	if err := c.Decode(&body); err != nil {
		return err
	}
	if len(body.Paths) > maxLocks {
		return api.TooLarge("one call reads at most %d locks", maxLocks)
	}
	for _, path := range body.Paths {
		if err := c.Fits(2 * len(path)); err != nil { // the names of its parts are longer
			return err
		}
	}
	return o.answerLocks(c, func(client *zk.Client) (locks.Result, error) { return locks.Read(c.Context(), client, body.Paths) })
}

func heldSince(c *api.Call) error {
	path, err := c.Path()
	if err != nil {
		return err
	}
	client, err := c.Session()
	if err != nil {
		return err
	}
	history, err := c.History(client)
	if err != nil {
		return err
	}
	switch held, err := locks.HeldSince(c.Context(), client, history, path); {
	case errors.Is(err, locks.ErrNoHolder):
		return api.Errorf(http.StatusConflict, "NoHolder", "%v", err)
	case errors.Is(err, past.ErrNotCovered):
		return api.Errorf(http.StatusNotFound, "NotCovered", "%v", err)
	case err != nil:
		return err
	default:
		return c.JSON(map[string]time.Time{"held": held})
	}
}

// answerLocks adds the clients' addresses to what read finds.
func (o *Operator) answerLocks(c *api.Call, read func(*zk.Client) (locks.Result, error)) error {
	client, err := c.Session()
	if err != nil {
		return err
	}
	answer := struct {
		locks.Result
		Notes   []string `json:"notes"`
		EndHint string   `json:"endHint,omitempty"`
	}{Notes: []string{}}
	if answer.Result, err = read(client); err != nil {
		return c.ExplainNoAuth(client, err)
	}
	s := o.of(c.Ensemble)
	answer.EndHint = s.endHint(c.Context())
	if len(answer.Locks) == 0 {
		return c.JSON(answer)
	}
	known, err := s.seats.get(c.Context(), freshFigures, func(ctx context.Context) (known seats, err error) {
		r, err := s.members(ctx)
		known.bySession, known.notes = r.Sessions(ctx, s.Words())
		return known, err
	})
	if err != nil {
		return err
	}
	answer.Notes = append(answer.Notes, known.notes...)
	for _, l := range answer.Locks {
		for _, parties := range [][]locks.Party{l.Holders, l.Waiters} {
			for i := range parties {
				seat := known.bySession[parties[i].Session]
				parties[i].Client, parties[i].Server = seat.Client, seat.Server
			}
		}
	}
	return c.JSON(answer)
}
