// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A choice tells the chosen authors from the others, and remembers whom it was asked about.
type choice struct {
	who     past.Who
	authors past.Authors // nil unless who names clients

	sessions map[int64]bool
	clients  map[past.Author]bool // whether each is chosen
	unknown  map[int64]bool       // sessions that may be chosen, but that no log names
}

func newChoice(ctx context.Context, files *past.Files, who past.Who) (c *choice, err error) {
	c = &choice{who: who, sessions: map[int64]bool{}, clients: map[past.Author]bool{}, unknown: map[int64]bool{}}
	if who.NamesClients() {
		c.authors, err = files.RecentAuthors(ctx)
	}
	return c, err
}

func (c *choice) includes(change past.Change) bool {
	c.sessions[change.Session] = true
	listed := c.who.HasSession(change.Session)
	if c.authors == nil {
		return listed
	}
	a := c.authors(change.Session, change.Zxid)
	if listed && !a.IsKnown() {
		c.unknown[change.Session] = true
	}
	if _, seen := c.clients[a]; !seen {
		c.clients[a] = c.who.HasClient(a)
	}
	return listed && c.clients[a]
}

// unmatched returns an error for each value that matches no author.
func (c *choice) unmatched(root string) error {
	var errs []error
	check := func(matches bool, what string, name any) {
		if !matches {
			errs = append(errs, fmt.Errorf("%s %v made no change at or below %s in that time", what, name, root))
		}
	}
	clients := slices.Collect(maps.Keys(c.clients))
	for _, id := range c.who.Sessions {
		check(c.sessions[id], "session", proto.SessionID(id))
	}
	if len(c.unknown) > 0 { // gaps says that some clients cannot be matched
		return errors.Join(errs...)
	}
	for _, user := range c.who.Users {
		check(slices.ContainsFunc(clients, func(a past.Author) bool { return a.IsUser(user) }), "user", user)
	}
	for _, ip := range c.who.Addresses {
		check(slices.ContainsFunc(clients, func(a past.Author) bool { return a.IsAt(ip) }), "address", ip)
	}
	return errors.Join(errs...)
}

// gaps says if some changes could be neither selected nor ruled out.
func (c *choice) gaps() []string {
	if len(c.unknown) == 0 {
		return nil
	}
	first := proto.SessionID(slices.Min(slices.Collect(maps.Keys(c.unknown))))
	return []string{fmt.Sprintf("no log names the user and address of session %s, so the undo may be incomplete "+
		"(choose by --session, or use another member's files)", andMore(first.String(), len(c.unknown)))}
}

// andMore describes n things by the first.
func andMore(first string, n int) string {
	if n == 1 {
		return first
	}
	return fmt.Sprintf("%s and %d more", first, n-1)
}
