// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"strings"

	"paddock/proto"
)

// An Op is what a Change does.
type Op string

// The operations.
const (
	Create  Op = "create"
	SetData Op = "setData"
	SetACL  Op = "setACL"
	Delete  Op = "delete"
)

// A Change is what one transaction did to one znode.
type Change struct {
	Point
	Session int64 // 0 if the server removed a container or a TTL znode
	Op      Op
	Path    string
	Txn     proto.OpCode // the type of the transaction, such as a multi or the end of a session

	Data    []byte      // of Create and SetData; valid only during the call
	ACL     []proto.ACL // of Create and SetACL
	Version int32       // the new one, of SetData and SetACL
	Owner   int64       // of Create: the stored ephemeralOwner
}

// A Gap lies between two Points whose changes the logs do not have. After is zero at the
// beginning of the files.
type Gap struct{ After, Before Point }

// A Query selects changes.
type Query struct {
	Path         string // this znode and its descendants; "" is all
	Since, Until Moment // both are included; a zero Moment sets no limit
}

func (q Query) hasPath(path string) bool {
	rest, ok := strings.CutPrefix(path, strings.TrimSuffix(q.Path, "/"))
	return ok && (rest == "" || rest[0] == '/')
}

// Changes calls each for the selected changes in order, and gap where some may be missing.
func (f *Files) Changes(ctx context.Context, q Query, each func(Change) error, gap func(Gap) error) error {
	l, err := f.list(ctx)
	if err != nil {
		return err
	}
	start := q.Since.Before()
	if start.IsLatest() {
		start = AtZxid(0)
	}
	r := &changeReader{listing: l}
	var missing *Gap // not reported yet: the next step may extend it, or show that it is before start
	report := func() (err error) {
		if missing != nil && q.Until.includes(missing.After) && q.Until != AtZxid(missing.After.Zxid) {
			err = gap(*missing)
		}
		missing = nil
		return err
	}
	err = l.walk(start, func(s step) error {
		early := start.includes(s.to)
		switch {
		case early:
			missing = nil
		case s.gap && missing == nil:
			missing = &Gap{s.from, s.to}
		case missing != nil:
			missing.Before = s.to
		}
		if s.txn != nil {
			if err := report(); err != nil {
				return err
			}
		}
		late := !q.Until.includes(s.to)
		if late && q.Until.kind == byZxid {
			return errStop
		}
		for _, c := range r.changes(s, !early && !late) {
			if q.hasPath(c.Path) {
				if err := each(c); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return report()
}

// appendChanges appends the changes that t names.
func appendChanges(list []Change, t *proto.Txn) []Change {
	c := Change{Point: pointOf(t), Session: t.Session, Txn: t.Type}
	switch b := t.Body.(type) {
	case *proto.MultiTxn:
		if !b.Failed() {
			for _, op := range b.Ops {
				list = appendOp(list, c, op.Body)
			}
		}
	case *proto.CloseSessionTxn:
		for _, path := range b.Paths {
			list = appendOp(list, c, &proto.DeleteTxn{Path: path})
		}
	default:
		list = appendOp(list, c, b)
	}
	return list
}

func appendOp(list []Change, c Change, body any) []Change {
	switch b := body.(type) {
	case *proto.CreateTxn:
		if c.Op, c.Path, c.Data, c.ACL = Create, b.Path, b.Data, b.ACL; b.Ephemeral {
			c.Owner = c.Session
		}
	case *proto.CreateContainerTxn:
		c.Op, c.Path, c.Data, c.ACL, c.Owner = Create, b.Path, b.Data, b.ACL, proto.ContainerOwner
	case *proto.CreateTTLTxn:
		c.Op, c.Path, c.Data, c.ACL, c.Owner = Create, b.Path, b.Data, b.ACL, proto.TTLOwner(b.TTL)
	case *proto.SetDataTxn:
		c.Op, c.Path, c.Data, c.Version = SetData, b.Path, b.Data, b.Version
	case *proto.SetACLTxn:
		c.Op, c.Path, c.ACL, c.Version = SetACL, b.Path, b.ACL, b.Version
	case *proto.DeleteTxn:
		c.Op, c.Path = Delete, b.Path
	default:
		return list
	}
	return append(list, c)
}
