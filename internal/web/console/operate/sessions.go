// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"paddock/internal/data/session"
	"paddock/internal/ops/probe/control"
	"paddock/internal/web/console/api"
	"paddock/internal/web/console/locks"
	"paddock/proto"
)

// endSession ends a session, unless what the caller has seen of it no longer holds.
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
		return api.Errorf(http.StatusNotImplemented, "Unimplemented", "the console knows no admin server of the "+
			"ensemble %s", c.Ensemble.Name).WithHint(o.of(c.Ensemble).endHint(c.Context()))
	}
	if err := checkHolder(c, id); err != nil {
		return err
	}
	if seen := c.Query("fingerprint"); dryRun || seen != "" {
		loss, err := askAdmin(c, control.Admin.WouldEnd, id)
		if err != nil {
			return err
		}
		if dryRun {
			return c.JSON(struct {
				control.Ended
				Fingerprint string `json:"fingerprint"`
			}{loss, fingerprintOf(loss)})
		}
		if seen != fingerprintOf(loss) {
			return api.Errorf(http.StatusConflict, "Changed",
				"the session's ephemeral znodes have changed since the preview, so it was not ended")
		}
	}
	ended, err := askAdmin(c, control.Admin.EndSession, id)
	if err != nil {
		return err
	}
	c.Log.Warn("a console user ended a session", "ensemble", c.Ensemble.Name, "session", id, "by", c.Who)
	return c.JSON(ended)
}

func fingerprintOf(loss control.Ended) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %q", loss.Ephemerals, slices.Sorted(slices.Values(loss.Paths))))
	return fmt.Sprintf("%.12x", sum[:])
}

// checkHolder returns an error if the caller names a lock that the session does not hold.
func checkHolder(c *api.Call, id proto.SessionID) error {
	lock := c.Query("lock")
	if lock == "" {
		return nil
	}
	client, err := c.Session()
	if err != nil {
		return err
	}
	if err := client.Sync(c.Context(), lock); err != nil { // a follower may lag
		return err
	}
	now, err := locks.Read(c.Context(), client, []string{lock})
	if err != nil {
		return err
	}
	isSession := func(p locks.Party) bool { return p.Session == id.String() }
	if len(now.Locks) == 0 || !slices.ContainsFunc(now.Locks[0].Holders, isSession) {
		return api.Errorf(http.StatusConflict, "NoHolder", "session %s no longer holds %s, so it was not ended",
			id, lock)
	}
	return nil
}

// askAdmin runs an admin command about a session.
func askAdmin(c *api.Call, end func(control.Admin, context.Context, proto.SessionID) (control.Ended, error),
	id proto.SessionID) (control.Ended, error) {
	ended, err := withDigests(c, func(a control.Admin) (control.Ended, error) { return end(a, c.Context(), id) })
	if control.Unauthorized(err) {
		return ended, api.Errorf(http.StatusForbidden, "NoAuth", "%v", err).
			WithHint("Run paddock admin end-session " + id.String() + " on a server's host, as root or as the " +
				"server's user. Or, under Credentials, add the login of a user in admin.operators.")
	}
	if err != nil {
		return ended, adminError(err)
	}
	return ended, nil
}

// withDigests offers the admin server the caller's digests, one at a time. It never claims the
// console's address or certificate, which may be an operator's. Without digests it claims one that no
// ACL has, which any client could send too. An open ensemble takes it.
func withDigests[T any](c *api.Call, ask func(control.Admin) (T, error)) (result T, err error) {
	digests := c.Digests()
	slices.Reverse(digests)
	if len(digests) == 0 {
		digests = []string{"console:" + rand.Text()}
	}
	for _, digest := range digests {
		result, err = ask(control.Admin{Servers: c.Ensemble.Admin, Authorization: "digest " + digest,
			TLS: c.Ensemble.Login.TLS(), Dial: c.Ensemble.Login.NetDial()})
		if !control.Unauthorized(err) {
			break
		}
	}
	return result, err
}

func adminError(err error) error {
	if advised, ok := errors.AsType[*control.AdvisedError](err); ok {
		err = advised.Cause
	}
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
		return api.Errorf(http.StatusNotImplemented, "Unimplemented", "%v", err).
			WithHint("Set admin.control.enabled=true in zoo.cfg.")
	case refused:
		return unavailable(err)
	}
	return unavailable(err).
		WithHint("Check --admin. An admin server listens only on loopback unless admin.serverAddress is set.")
}
