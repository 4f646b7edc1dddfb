// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/observe/audit"
	"paddock/internal/request/prepare"
	"paddock/internal/security/acl"
	"paddock/jute"
	"paddock/proto"
)

// logWriter adds c to the client log, if t is a change and a line is due.
func (c *Client) logWriter(ids []acl.ID, t *proto.Txn, now time.Duration) {
	if succeeded(t) && c.logged.Due(ids, now) {
		c.srv.opt.ClientLog.Record(t, c.Peer, c.srv.opt.ACL.PublicNames(ids), now)
	}
}

// auditTxn records a transaction before it is applied to v. Only the server that has its
// request r knows the client, but every server records the end of ephemeral znodes.
func (s *shared) auditTxn(v tree.View, t *proto.Txn, r *request) {
	if t.Type == proto.OpCloseSession {
		for _, path := range v.Ephemerals(t.Session) {
			s.opt.Audit.EphemeralRemoved(t.Session, path)
		}
	}
	if r == nil || r.client == nil {
		return
	}
	switch multi, ok := t.Body.(*proto.MultiTxn); {
	case t.Type == proto.OpError || ok && multi.Failed():
		s.auditStep(r.client.auditEvent(r.write, audit.Failure), &r.write.Step, nil)
	case ok:
		e := r.client.auditEvent(r.write, audit.Success)
		for i, op := range multi.Ops {
			s.auditStep(e, &r.write.Steps[i], op.Body)
		}
	default:
		s.auditStep(r.client.auditEvent(r.write, audit.Success), &r.write.Step, t.Body)
	}
}

// auditUnapplied records a write for which this server sees no transaction.
func (c *Client) auditUnapplied(q *call, result string) {
	if c.srv.opt.Audit == nil || q.row.kind != kindWrite {
		return
	}
	w := prepare.Request{Step: prepare.Step{Op: q.op}, Session: c.session.ID(), IDs: q.ids}
	w.Decode(q.row.decode, q.body, c.srv.opt.MaxRecord)
	e := c.auditEvent(&w, result)
	if q.op != proto.OpMulti || result == audit.Failure {
		c.srv.auditStep(e, &w.Step, nil)
		return
	}
	for i := range w.Steps {
		c.srv.auditStep(e, &w.Steps[i], nil)
	}
}

// auditEvent returns what the events of one write have in common.
func (c *Client) auditEvent(w *prepare.Request, result string) audit.Event {
	return audit.Event{Session: w.Session, User: audit.Users(c.srv.opt.ACL.WhoAmI(w.IDs)), IP: c.PeerIP, Result: result}
}

// auditStep completes e and records it. txn is the body of the step's transaction, or nil.
func (s *shared) auditStep(e audit.Event, step *prepare.Step, txn jute.Record) {
	switch step.Op {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		e.Operation, e.ZnodeType = "create", audit.ZnodeType(step.Flags())
	case proto.OpDelete, proto.OpDeleteContainer:
		e.Operation = "delete"
	case proto.OpSetData:
		e.Operation = "setData"
	case proto.OpSetACL:
		e.Operation, e.ACL = "setAcl", audit.ACL(step.ACL())
	case proto.OpMulti:
		e.Operation = "multiOperation"
	case proto.OpReconfig:
		e.Operation = "reconfig"
	default:
		return
	}
	// The request lacks the number of a sequential znode, and the path of a reconfig.
	made, _ := change.Of(txn, e.Session)
	e.Znode = cmp.Or(made.Path, step.Path)
	s.opt.Audit.Record(e)
}
