// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"slices"
	"time"

	"paddock/internal/security/acl"
	"paddock/proto"
)

// txnRecords returns the records of a transaction that pass the filter. A multi has one for each operation.
func (t *Tool) txnRecords(txn *proto.Txn) (records [][]any) {
	if !t.hasChange(txn.Zxid, txn.Time, txn.Session) {
		return nil
	}
	ops := []proto.SubTxn{{Type: txn.Type, Body: txn.Body}}
	multi, _ := txn.Body.(*proto.MultiTxn)
	if multi != nil && len(multi.Ops) > 0 {
		ops = multi.Ops
	}
	failed := multi != nil && multi.Failed()
	for i, op := range ops {
		paths, fields := t.opFields(op)
		if t.path != "" && !slices.ContainsFunc(paths, t.hasPath) {
			continue
		}
		r := []any{"zxid", txn.Zxid.String(), "time", Stamp(txn.Time), "session", sessionID(txn.Session), "cxid", txn.Cxid}
		if multi != nil {
			r = append(r, "multi", i, "failed", failed)
		}
		records = append(records, append(append(r, "type", op.Type.String()), fields...))
	}
	return records
}

// opFields returns the paths that an operation names, and its fields.
func (t *Tool) opFields(op proto.SubTxn) (paths []string, fields []any) {
	on := func(path string, fields ...any) ([]string, []any) {
		return []string{path}, append([]any{"path", path}, fields...)
	}
	switch b := op.Body.(type) {
	case *proto.CreateTxn:
		return on(b.Path, t.withData(b.Data, "acl", ACLList(b.ACL), "ephemeral", b.Ephemeral)...)
	case *proto.CreateContainerTxn:
		return on(b.Path, t.withData(b.Data, "acl", ACLList(b.ACL))...)
	case *proto.CreateTTLTxn:
		return on(b.Path, t.withData(b.Data, "acl", ACLList(b.ACL), "ttl", b.TTL)...)
	case *proto.SetDataTxn:
		return on(b.Path, t.withData(b.Data, "version", b.Version)...)
	case *proto.SetACLTxn:
		return on(b.Path, "acl", ACLList(b.ACL), "aversion", b.Version)
	case *proto.CheckTxn:
		return on(b.Path, "version", b.Version)
	case *proto.DeleteTxn:
		return on(b.Path)
	case *proto.CreateSessionTxn:
		return nil, []any{"timeout", b.TimeOut}
	case *proto.CloseSessionTxn:
		return b.Paths, []any{"paths", append([]string{}, b.Paths...)}
	case *proto.ErrorTxn:
		return nil, []any{"code", int32(b.Err), "error", b.Err.Error()}
	}
	return nil, nil
}

func (t *Tool) withData(data []byte, fields ...any) []any {
	fields = append(fields, "dataLength", len(data))
	if t.Data {
		fields = append(fields, "data", data)
	}
	return fields
}

// ACLList returns the entries in the form that the shell's setAcl takes.
func ACLList(entries []proto.ACL) []string {
	list := make([]string, len(entries))
	for i, e := range entries {
		list[i] = acl.EntryText(e)
	}
	return list
}

// Stamp formats the time of a transaction.
func Stamp(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

// sessionID returns a string, since many readers of JSON round numbers above 2^53.
func sessionID(id int64) string { return proto.SessionID(id).String() }
