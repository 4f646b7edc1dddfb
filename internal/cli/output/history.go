// SPDX-License-Identifier: Apache-2.0

package output

import (
	"cmp"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
)

// Change prints a line of paddock history.
func (r *Records) Change(c past.Change, by past.Author) error {
	fields := []any{"time", past.Stamp(c.Time.UnixMilli()), "zxid", c.Zxid.String(), "op", c.Op, "path", c.Path}
	for _, f := range [][2]string{{"cause", c.Cause()}, {"endedBy", c.EndedBy()}, {"user", by.User},
		{"address", by.Address}, {"login", by.Caller.Login}, {"loginAddress", by.Caller.Address}} {
		if f[1] != "" {
			fields = append(fields, f[0], f[1])
		}
	}
	if c.Session != 0 {
		fields = append(fields, "session", sessionField(c.Session), "server", by.Server)
	}
	if !c.SessionStart.IsZero() {
		fields = append(fields, "sessionStart", past.Stamp(c.SessionStart.UnixMilli()))
	}
	switch fields = withOwner(fields, c.Owner, "ephemeral", true); c.Op {
	case change.Create:
		fields = r.withData(append(fields, "acl", aclEntries(c.ACL)), "data", c.Data)
	case change.SetData:
		fields = r.withData(append(fields, "version", c.Version), "data", c.Data)
	case change.SetACL:
		fields = append(fields, "aversion", c.Version, "acl", aclEntries(c.ACL))
	}
	return r.print(fields...)
}

// Gap prints the line that stands for missing changes.
func (r *Records) Gap(g past.Gap) error {
	return r.print("time", past.Stamp(g.Before.Time.UnixMilli()), "zxid", g.Before.Zxid.String(), "op", "gap", "after", g.After.Zxid.String())
}

// Difference prints a line of paddock diff.
func (r *Records) Difference(d past.Difference) error {
	fields := []any{"change", d.Kind, "path", cmp.Or(d.Old, d.New).Path}
	if d.Old != nil {
		fields = r.withData(append(fields, "oldVersion", d.Old.Stat.Version), "oldData", d.Old.Data)
	}
	if d.New != nil {
		fields = r.withData(append(fields, "version", d.New.Stat.Version), "data", d.New.Data)
	}
	if d.Old != nil && d.New != nil && !slices.Equal(d.Old.ACL, d.New.ACL) {
		fields = append(fields, "oldAcl", aclEntries(d.Old.ACL), "acl", aclEntries(d.New.ACL))
	}
	return r.print(fields...)
}

// DiffEnd prints the last line of paddock diff.
func (r *Records) DiffEnd(from, to past.Point, different int) error {
	return r.comparison(different, "from", from.Zxid.String(), "to", to.Zxid.String())
}

// ZnodeAt prints the record of paddock get.
func (r *Records) ZnodeAt(at past.Point, z *past.Znode) error {
	return r.znode(z, "at", at.Zxid.String())
}
