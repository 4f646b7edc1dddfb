// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"strings"

	"paddock/internal/ops/probe/words"
)

// A Seat is the connection of a session.
type Seat struct {
	Client string // the client's address
	Server string // the member's client address
}

// Sessions returns the connections of all members, by session as in "0x1f". If there are no
// notes, every member has answered, and a session that is missing has no connection to these ports.
func (l List) Sessions(ctx context.Context, c words.Client) (seats map[string]Seat, notes []string) {
	answers, errs := make([]string, len(l)), make([]error, len(l))
	words.InParallel(len(l), func(i int) {
		if l[i].Addr != "" {
			answers[i], errs[i] = c.Ask(ctx, l[i].Addr, "cons")
		}
	})
	seats = map[string]Seat{}
	var refused, silent, unnamed []string
	for i, m := range l {
		switch {
		case m.Addr == "":
			unnamed = append(unnamed, "server."+m.ID)
		case words.Refused(errs[i]):
			refused = append(refused, m.Addr)
		case errs[i] != nil && errs[i] != words.ErrNotServing:
			silent = append(silent, m.Addr)
		}
		for _, conn := range words.Conns(answers[i]) {
			seats[conn.Session] = Seat{conn.Addr, m.Addr}
		}
	}
	note := func(servers []string, before, after string) {
		if servers != nil {
			notes = append(notes, before+strings.Join(servers, ", ")+after)
		}
	}
	note(refused, "To see the clients' addresses, add cons to 4lw.commands.whitelist of ", ".")
	note(silent, "The clients of ", " are unknown, because there was no response.")
	note(unnamed, "To see the clients of ", ", name all members in --server.")
	return seats, notes
}
