// SPDX-License-Identifier: Apache-2.0

package consistency

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"paddock/jute"
	"paddock/proto"
)

// Record returns the request of op for znodes below parent, or nil if it has no record.
func (op Op) Record(parent string) jute.Record {
	path := parent + Paths[op.Node]
	switch op.Type {
	case proto.OpCreate, proto.OpCreateIfNotExists:
		r := &proto.Create{Path: path, Data: data(op.Value), ACL: OpenACL}
		if op.Session != 0 {
			r.Flags = proto.FlagEphemeral
		}
		return r
	case proto.OpSetData:
		return &proto.SetData{Path: path, Data: data(op.Value), Version: op.Version}
	case proto.OpDelete, proto.OpCheck, proto.OpCheckNotExists, proto.OpTryRemove:
		return &proto.PathVersion{Path: path, Version: op.Version}
	case proto.OpCheckStat:
		return &proto.CheckStat{Path: path, Version: op.Version, Stat: *op.Stat}
	case proto.OpRemoveRecursive:
		return &proto.PathLimit{Path: path, Limit: op.Limit}
	case proto.OpListRecursive:
		return &proto.PathLimit{Path: path, Limit: AllNodes}
	case proto.OpGetData, proto.OpExists:
		return &proto.PathWatch{Path: path}
	case proto.OpGetChildren:
		return &proto.PathWatch{Path: parent}
	case proto.OpMulti, proto.OpMultiRead:
		var m Multi
		for _, s := range op.Steps {
			m = append(m, MultiOp{s.Type, s.Record(parent)})
		}
		return m
	}
	return nil // closeSession
}

func data(v int32) []byte { return strconv.AppendInt(nil, int64(v), 10) }

func valueOf(b []byte) (int32, error) {
	v, err := strconv.ParseInt(string(b), 10, 32)
	return int32(v), err
}

// Result converts the reply to op to the model's form. It fails if the reply cannot belong to op.
func (op Op) Result(parent string, f Frame) (Result, error) {
	res := Result{Zxid: f.Zxid, Code: f.Err}
	if f.Err != proto.OK {
		return res, nil
	}
	var err error
	switch op.Type {
	case proto.OpGetData:
		var r proto.DataStat
		if err = f.Decode(&r); err == nil {
			res.Value, err = valueOf(r.Data)
		}
		res.Version, res.Owner = r.Stat.Version, proto.SessionID(r.Stat.EphemeralOwner)
	case proto.OpExists, proto.OpSetData:
		var s proto.Stat
		err = f.Decode(&s)
		res.Version = s.Version
		if op.Type == proto.OpExists {
			res.Owner = proto.SessionID(s.EphemeralOwner)
		}
	case proto.OpCreate, proto.OpCreateIfNotExists:
		var r proto.Path
		if err = f.Decode(&r); err == nil && r.Path != parent+Paths[op.Node] {
			err = fmt.Errorf("the reply names %q", r.Path)
		}
	case proto.OpGetChildren, proto.OpListRecursive:
		var r proto.Names
		err = f.Decode(&r)
		for _, name := range r.Names {
			if op.Type == proto.OpGetChildren {
				name = parent + "/" + name
			}
			n := slices.Index(Paths[:], strings.TrimPrefix(name, parent))
			if n < 0 || res.Present[n] {
				return res, fmt.Errorf("children %q", r.Names)
			}
			res.Present[n] = true
		}
	case proto.OpMulti, proto.OpMultiRead:
		res.Steps, err = op.steps(parent, f.Body)
	default:
		if len(f.Body) > 0 { // ClickHouse ends its session at such a reply
			err = fmt.Errorf("the reply has %d bytes too many", len(f.Body))
		}
	}
	return res, err
}

// steps converts the results of a multi or a multiRead. Each step has one, under its own type.
func (op Op) steps(parent string, body []byte) (steps []Result, err error) {
	parts, err := DecodeMulti(body)
	if err != nil || len(parts) != len(op.Steps) {
		return nil, fmt.Errorf("%d results for %d steps (%v)", len(parts), len(op.Steps), err)
	}
	for i, p := range parts {
		step, s := op.Steps[i], Result{Code: p.Err, Version: p.Stat.Version}
		switch {
		case p.Type != proto.OpError && p.Type != step.Type, p.Path != "" && p.Path != parent+Paths[step.Node]:
			return nil, fmt.Errorf("step %d has the result %+v", i, p)
		case p.Type == proto.OpGetData && p.Err == proto.OK:
			s.Owner = proto.SessionID(p.Stat.EphemeralOwner)
			if s.Value, err = valueOf(p.Data); err != nil {
				return nil, err
			}
		}
		steps = append(steps, s)
	}
	return steps, nil
}
