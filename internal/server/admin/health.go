// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"paddock/internal/consensus/diag"
	"paddock/internal/server/ensemble"
)

// Serving reports whether the server is in service, even if only for reads. See mode for leaderServes=no.
func (a *Admin) Serving() bool { return a.mode() != "" }

var errFailed = errors.New("the server has failed")

// Live returns the reason why the server must be restarted, or nil. A missing leader or a slow
// disk is no such reason, because a restart does not help.
func (a *Admin) Live() error {
	if err := a.src.Failure(); err != nil {
		return fmt.Errorf("%w: %w", errFailed, err)
	}
	return nil
}

// Ready returns the reason why clients should not be sent to this server, or nil.
func (a *Admin) Ready() error {
	// A leader pings twice in a tick. The floor keeps a short tick from making the answer flap.
	limit := max(a.src.Config.TickTime, time.Second)
	switch err := a.Live(); {
	case err != nil:
		return err
	case a.src.Stopping():
		return errors.New("the server is stopping")
	case a.src.ClientAddr() == nil && a.src.SecureAddr() == nil:
		return errors.New(`it has no client port: set clientPort, or end its server line with ";2181"`)
	case a.src.LogBlocked() > limit:
		return fmt.Errorf("a write to the transaction log has waited more than %v for the disk", limit)
	case a.src.Peer == nil && a.src.Pipeline.Suspended():
		return errors.New("it is restoring a backup")
	case a.src.Peer == nil:
		return nil
	}
	if err := a.src.Peer.Behind(limit); err != nil {
		return err
	}
	if !a.src.Config.LeaderServes && a.health().Mode == "leader" {
		return &ensemble.Reason{Kind: diag.LeaderOnly, Cause: "it leads, and leaderServes is off"}
	}
	return nil
}

func (a *Admin) onlyLeads() bool {
	reason, ok := errors.AsType[*ensemble.Reason](a.Ready())
	return ok && reason.Kind == diag.LeaderOnly
}

// readiness answers redy.
func (a *Admin) readiness() answer {
	err := a.Ready()
	if err == nil {
		return word("ready\n")
	}
	// Any client may ask, whatever the whitelist says.
	text := err.Error()
	reason, hasDetails := errors.AsType[*ensemble.Reason](err)
	switch {
	case errors.Is(err, errFailed):
		text = errFailed.Error() // the cause names files
	case hasDetails && a.allows("diag", false): // that word shows the members' addresses too
		text = reason.Detailed()
	}
	return word("not ready: " + text + "\n")
}

// reasonLines returns the lines of lnge that classify the response to redy, or "" if the server is ready.
func (a *Admin) reasonLines() string {
	err := a.Ready()
	if err == nil {
		return ""
	}
	reason, ok := errors.AsType[*ensemble.Reason](err)
	if !ok {
		reason = new(ensemble.Reason)
	}
	return fmt.Sprintf("Reason: %s\nQuorum TLS fails: %t\n", cmp.Or(reason.Kind, diag.OtherReason), reason.TLSFails())
}
