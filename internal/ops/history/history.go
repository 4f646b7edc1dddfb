// SPDX-License-Identifier: Apache-2.0

package history

import (
	"context"

	"paddock/internal/data/change"
	"paddock/internal/observe/audit"
	"paddock/internal/ops/inspect"
	"paddock/internal/ops/past"
	"paddock/proto"
)

// History prints the changes of a subtree, and who made them.
func (t *Tool) History(ctx context.Context) error {
	sessions, err := t.readSessions()
	if err != nil {
		return err
	}
	unnamed, incomplete := map[uint64]bool{}, false
	err = t.files.Changes(ctx, t.Query, func(c past.Change) error {
		client := sessions.Client(c.Session, c.Zxid)
		if c.Session != 0 && client == (audit.Client{}) {
			unnamed[serverOf(c.Session)] = true
		}
		fields := []any{"time", inspect.Stamp(c.Time.UnixMilli()), "zxid", c.Zxid.String(), "op", c.Op, "path", c.Path}
		return t.print(t.withDetails(withAuthor(fields, c, client), c)...)
	}, func(g past.Gap) error {
		// All logs begin somewhere. That is a finding only if the user has asked for more.
		incomplete = incomplete || g.After.Zxid != 0 || !t.Since.IsLatest()
		return t.print("time", inspect.Stamp(g.Before.Time.UnixMilli()), "zxid", g.Before.Zxid.String(), "op", "gap",
			"after", g.After.Zxid.String())
	})
	if t.out.Flush(); err == nil && len(unnamed) > 0 { // Run reports a failed write
		t.warnUnnamed(unnamed)
	}
	if err == nil && incomplete {
		return ErrIncomplete
	}
	return err
}

// causes names the transactions that are more than a client's request for this one change.
var causes = map[proto.OpCode]string{
	proto.OpMulti:           "multi",
	proto.OpCloseSession:    "sessionEnd",
	proto.OpDeleteContainer: "cleanup",
	proto.OpReconfig:        "reconfig",
}

func withAuthor(fields []any, c past.Change, client audit.Client) []any {
	for _, f := range [][2]string{{"cause", causes[c.Txn]}, {"user", client.User}, {"address", client.Address}} {
		if f[1] != "" {
			fields = append(fields, f[0], f[1])
		}
	}
	if c.Session != 0 {
		fields = append(fields, "session", proto.SessionID(c.Session).String(), "server", serverOf(c.Session))
	}
	if !c.SessionStart.IsZero() {
		fields = append(fields, "sessionStart", inspect.Stamp(c.SessionStart.UnixMilli()))
	}
	return fields
}

func (t *Tool) withDetails(fields []any, c past.Change) []any {
	switch ttl, hasTTL := proto.OwnerTTL(c.Owner); {
	case hasTTL:
		fields = append(fields, "ttl", ttl)
	case c.Owner == proto.ContainerOwner:
		fields = append(fields, "container", true)
	case c.Owner != 0:
		fields = append(fields, "ephemeral", true)
	}
	switch c.Op {
	case change.Create:
		return t.withData(append(fields, "acl", inspect.ACLList(c.ACL)), "data", c.Data)
	case change.SetData:
		return t.withData(append(fields, "version", c.Version), "data", c.Data)
	case change.SetACL:
		return append(fields, "aversion", c.Version, "acl", inspect.ACLList(c.ACL))
	}
	return fields
}
