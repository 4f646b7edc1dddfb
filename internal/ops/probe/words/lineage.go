// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"strings"
	"time"

	"paddock/internal/consensus/diag"
)

// Lineage is the response to lnge. Every whitelist allows that word, and it works without a leader.
// Apache ZooKeeper does not know it.
type Lineage struct {
	Server  string // the server's ID
	Mode    string
	Started string // tells two processes with one ID apart

	ID           string // of the data's lineage
	Predecessors []string
	Successor    bool // its history has left another

	SecondEnsemble string // an alarm about split brain, with the remedy
	Warning        string // failures that do not affect readiness
	Unsafe         bool   // the warning says that a restart may lose writes or the quorum
	AdminURL       string // only for clients on the server's host
	Members        string // as in quorum.Config.Outline; "" from a standalone server, and from one that lacks link

	Reason         diag.ReasonKind // "" if the server is ready
	QuorumTLSFails bool
}

// Unreachable sends link, and returns the voters to which the server cannot open a new connection, or "".
func (c Client) Unreachable(ctx context.Context, addr string) (voters string, byTLS, bySASL bool, err error) {
	const testTime = 11 * time.Second // for a test in progress and the next one
	c.Timeout += testTime
	text, err := c.Ask(ctx, addr, "link")
	f := Pairs(text, "\n", ": ")
	return f["unreachable"], f["TLS fails"] == "true", f["SASL fails"] == "true", err
}

// Lineage sends lnge. After an error, the result is zero.
func (c Client) Lineage(ctx context.Context, addr string) (Lineage, error) {
	text, err := c.Ask(ctx, addr, "lnge")
	if err != nil {
		return Lineage{}, err
	}
	f := Pairs(text, "\n", ": ")
	return Lineage{
		Server:         f["Server"],
		Mode:           f["Mode"],
		Started:        f["Started"],
		ID:             f["Lineage"],
		Predecessors:   strings.Fields(f["Predecessors"]),
		Successor:      f["Successor"] == "true",
		SecondEnsemble: f["Second ensemble"],
		Warning:        f["Warning"],
		Unsafe:         f["Restart is unsafe"] == "true",
		Members:        f["Members"],
		AdminURL:       f["Admin"],
		Reason:         diag.ReasonKind(f["Reason"]),
		QuorumTLSFails: f["Quorum TLS fails"] == "true",
	}, nil
}
