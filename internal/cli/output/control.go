// SPDX-License-Identifier: Apache-2.0

package output

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"

	"paddock/internal/config"
	"paddock/internal/ops/probe/control"
	"paddock/internal/sys/display"
)

// Control writes the results of package control.
type Control struct {
	To   io.Writer
	JSON bool
}

func (c Control) line(value any, format string, args ...any) error {
	if c.JSON {
		return json.NewEncoder(jsonWriter{c.To}).Encode(value)
	}
	_, err := fmt.Fprintln(c.To, display.Escape(fmt.Sprintf(format, args...)))
	return err
}

// Handed writes one line.
func (c Control) Handed(h control.Handed) error {
	if !h.Changed {
		return c.line(h, "server %d (%s) is already the leader", h.Leader, h.Host)
	}
	return c.line(h, "server %d (%s) now leads epoch %d", h.Leader, h.Host, h.Epoch)
}

// Ended writes one line, and after a dry run one more for each znode.
func (c Control) Ended(e control.Ended) error {
	if e.DryRun {
		var znodes strings.Builder
		for _, path := range e.Paths {
			znodes.WriteString("\n  " + path)
		}
		if more := e.Ephemerals - len(e.Paths); more > 0 && len(e.Paths) > 0 {
			fmt.Fprintf(&znodes, "\n  and %d more", more)
		}
		return c.line(e, "would end session %s at %s; ephemeral znodes to delete: %d%s", e.Session, e.Server, e.Ephemerals, &znodes)
	}
	return c.line(e, "ended session %s; ephemeral znodes deleted: %d", e.Session, e.Ephemerals)
}

// Closed writes one line.
func (c Control) Closed(k control.Closed) error {
	if k.Session == "" {
		return c.line(k, "closed the connection from %s", k.Address)
	}
	return c.line(k, "closed the connection from %s; session %s stays", k.Address, k.Session)
}

// Snapshot writes one line.
func (c Control) Snapshot(server string) error {
	return c.line(map[string]string{"server": server}, "%s  wrote a snapshot", server)
}

// Members writes the result of keep-members.
func (c Control) Members(m control.Members) error {
	verb := "removed"
	if m.DryRun {
		verb = "would remove"
	}
	return c.line(m, "%s %v; voters %v, observers %v", verb, m.Removed, m.Voters, m.Observers)
}

// Followers writes a line for the leader, and a table.
func (c Control) Followers(l control.Leader) error {
	if err := c.line(l, "server %d leads at %s", l.ID, l.Zxid); err != nil || c.JSON {
		return err
	}
	known := func(n *int64) string {
		if n == nil {
			return "-"
		}
		return strconv.FormatInt(*n, 10)
	}
	table := tabwriter.NewWriter(c.To, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tROLE\tSTATE\tADDRESS\tZXID\tLAG\tQUEUED-BYTES\tSILENT-MS")
	for _, f := range l.Followers {
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", f.ID, f.Role, f.State, cmp.Or(f.Address, "-"), cmp.Or(f.Zxid, "-"),
			known(f.Lag), known(f.QueuedBytes), known(f.SilentMs))
	}
	return table.Flush()
}

// Settings writes a line for each setting of each server.
func (c Control) Settings(all []control.Settings) error {
	for _, server := range all {
		for _, s := range server.Settings {
			text := s.Key + "=" + s.Value
			if strings.ContainsFunc(text, unicode.IsControl) {
				text = strconv.Quote(text)
			}
			origin := s.Origin
			if s.Unused {
				origin += ", without effect"
			}
			err := c.line(struct {
				Server string `json:"server"`
				config.Setting
			}{server.Server, s}, "%s  %-44s  %s", server.Server, text, origin)
			if err != nil {
				return err
			}
		}
	}
	return nil
}
