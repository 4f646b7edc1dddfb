// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"slices"
	"time"

	"paddock/internal/data/session"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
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
		return err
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

// endSession offers the admin server the caller's digests, one at a time. It never claims the
// console's address or certificate, which may be an operator's. Without digests it claims one that no
// ACL has, which any client could send too. An open ensemble takes it.
func (o *Operator) endSession(c *api.Call) error {
	dryRun, err := c.Bool("dryRun")
	if err != nil {
		return err
	}
	id, err := session.ParseID(c.R.PathValue("session"))
	if err != nil {
		return api.BadRequest("%v", err)
	}
	if len(c.Ensemble.Admin) == 0 {
		return api.Errorf(http.StatusNotImplemented, "Unimplemented", "the console knows no admin server of the ensemble %s", c.Ensemble.Name).
			WithHint(o.of(c.Ensemble).endHint(c.Context()))
	}
	digests := c.Digests()
	if slices.Reverse(digests); len(digests) == 0 {
		digests = []string{"console:" + rand.Text()}
	}
	for _, digest := range digests {
		admin := control.Admin{Servers: c.Ensemble.Admin, Authorization: "digest " + digest, TLS: c.Ensemble.Login.TLS(), Dial: c.Ensemble.Login.NetDial()}
		end := admin.EndSession
		if dryRun {
			end = admin.WouldEnd
		}
		var ended control.Ended
		if ended, err = end(c.Context(), id); err == nil {
			if !dryRun {
				c.Log.Warn("a console user ended a session", "ensemble", c.Ensemble.Name, "session", id, "by", c.Who)
			}
			return c.JSON(ended)
		} else if !control.Unauthorized(err) {
			break
		}
	}
	return adminError(err)
}

func adminError(err error) error {
	refusal, refused := errors.AsType[*control.Refusal](err)
	switch {
	case control.Unauthorized(err):
		return api.Errorf(http.StatusForbidden, "NoAuth", "%v", err).
			WithHint("Under Credentials, add the login of a user in admin.operators.")
	case errors.Is(err, control.ErrNotPaddock):
		return api.Errorf(http.StatusNotImplemented, "Unimplemented", "%v", err).WithHint(hintApache)
	case refused && refusal.Status == http.StatusNotFound:
		return api.Errorf(http.StatusNotFound, "NoSession", "%v", err)
	case refused && refusal.Status == http.StatusServiceUnavailable:
		return api.Errorf(http.StatusNotImplemented, "Unimplemented", "%v", err).WithHint("Set admin.control.enabled=true in zoo.cfg.")
	case refused:
		return unavailable(err)
	}
	return unavailable(err).WithHint("Check --admin. An admin server listens only on loopback unless admin.serverAddress is set.")
}
