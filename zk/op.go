// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"errors"
	"fmt"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// An Op is one operation of [Client.Multi], [Client.MultiRead] or [Client.Async].
// Make one with [CreateOp], [GetOp] or a similar function.
type Op struct {
	code    proto.OpCode
	path    string
	data    []byte
	acl     []ACL
	flags   CreateFlags
	ttl     time.Duration
	version int32
	watch   bool
	list    ListOptions
	limit   int
	stat    *Stat
}

// CreateOp returns the Op for [Client.Create]. Its result has a Path.
func CreateOp(path string, data []byte, acl []ACL, flags CreateFlags) Op {
	return Op{code: proto.OpCreate, path: path, data: data, acl: acl, flags: flags}
}

// CreateWithStatOp returns the Op for [Client.CreateWithStat]. Its result has a
// Path and a Stat.
func CreateWithStatOp(path string, data []byte, acl []ACL, flags CreateFlags) Op {
	return Op{code: proto.OpCreate2, path: path, data: data, acl: acl, flags: flags}
}

// CreateContainerOp returns the Op for [Client.CreateContainer].
func CreateContainerOp(path string, data []byte, acl []ACL) Op {
	return Op{code: proto.OpCreateContainer, path: path, data: data, acl: acl}
}

// CreateTTLOp returns the Op for [Client.CreateTTL].
func CreateTTLOp(path string, data []byte, acl []ACL, flags CreateFlags, ttl time.Duration) Op {
	return Op{code: proto.OpCreateTTL, path: path, data: data, acl: acl, flags: flags, ttl: ttl}
}

// DeleteOp returns the Op for [Client.Delete].
func DeleteOp(path string, version int32) Op {
	return Op{code: proto.OpDelete, path: path, version: version}
}

// SetOp returns the Op for [Client.Set]. Its result has a Stat.
func SetOp(path string, data []byte, version int32) Op {
	return Op{code: proto.OpSetData, path: path, data: data, version: version}
}

// CheckOp returns an Op that fails with [ErrNoNode] if the znode is missing, or
// with [ErrBadVersion] if its version differs. [AnyVersion] checks only that it
// exists. The Op is valid only in [Client.Multi] and [Client.AsyncMulti].
func CheckOp(path string, version int32) Op {
	return Op{code: proto.OpCheck, path: path, version: version}
}

// GetOp returns the Op for [Client.Get]. It is not valid in a Multi.
func GetOp(path string) Op { return Op{code: proto.OpGetData, path: path} }

// ChildrenOp returns the Op for [Client.Children]. It is not valid in a Multi.
func ChildrenOp(path string) Op { return Op{code: proto.OpGetChildren, path: path} }

// ChildrenWithStatOp returns the Op for [Client.ChildrenWithStat]. It is valid only for Async.
func ChildrenWithStatOp(path string) Op { return Op{code: proto.OpGetChildren2, path: path} }

// ExistsOp returns the Op for [Client.Exists]. It is valid only for Async.
func ExistsOp(path string) Op { return Op{code: proto.OpExists, path: path} }

// GetACLOp returns the Op for [Client.GetACL]. It is valid only for Async.
func GetACLOp(path string) Op { return Op{code: proto.OpGetACL, path: path} }

// SetACLOp returns the Op for [Client.SetACL]. It is valid only for Async.
func SetACLOp(path string, acl []ACL, version int32) Op {
	return Op{code: proto.OpSetACL, path: path, acl: acl, version: version}
}

// SyncOp returns the Op for [Client.Sync]. It is valid only for Async.
func SyncOp(path string) Op { return Op{code: proto.OpSync, path: path} }

// Watch returns a copy of a GetOp, ExistsOp, ChildrenOp, ChildrenWithStatOp or ListOp that
// also sets a watch, as [Client.GetWatch] does. The copy is valid only for Async.
func (o Op) Watch() Op {
	o.watch = true
	return o
}

func (o *Op) watchable() bool {
	return o.code == proto.OpGetData || o.code == proto.OpExists || lists(o.code)
}

// lists reports whether the watch of an operation is one on children.
func lists(op proto.OpCode) bool {
	return op == proto.OpGetChildren || op == proto.OpGetChildren2 || op == proto.OpFilteredList || op == proto.OpListWithStats
}

func (o *Op) asyncOnly() bool {
	switch o.code {
	case proto.OpGetChildren2, proto.OpExists, proto.OpGetACL, proto.OpSetACL, proto.OpSync,
		proto.OpFilteredList, proto.OpListWithStats, proto.OpListRecursive:
		return true
	}
	return o.watch
}

func (o *Op) invalid(cause error) error {
	return &Error{Op: o.code.String(), Path: o.path, Code: ErrBadArguments, Cause: cause}
}

func (o *Op) reads() bool { return o.code == proto.OpGetData || o.code == proto.OpGetChildren }

// An OpResult is the result of one [Op].
type OpResult struct {
	Path  string   // the path of a created znode
	Stat  Stat     // set if the corresponding Client method returns a Stat
	Data  []byte   // set by GetOp
	Names []string // set by ChildrenOp, ChildrenWithStatOp, ListOp and DescendantsOp
	// Err is nil or a proto.Code. In a failed Multi, the operations before the
	// failure have nil, although they were not applied. Those after it have
	// ErrNotTried. Async does not set it.
	Err error

	Exists bool         // set by ExistsOp
	ACL    []ACL        // set by GetACLOp
	Events <-chan Event // set if the Op came from Op.Watch
	Stats  []Stat       // the Stat of each child in Names; see ListOptions
	Values [][]byte     // the data of each child in Names; see ListOptions
}

// decode reads the result of an operation of the type op.
func (res *OpResult) decode(c *jute.Coder, op proto.OpCode) {
	switch op {
	case proto.OpCreate, proto.OpCreateIfNotExists:
		c.String(&res.Path)
	case proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		c.String(&res.Path)
		res.Stat.Fields(c)
	case proto.OpDelete, proto.OpCheck, proto.OpSync, proto.OpCheckNotExists, proto.OpCheckStat, proto.OpTryRemove, proto.OpRemoveRecursive:
	case proto.OpExists:
		res.Exists = true
		res.Stat.Fields(c)
	case proto.OpGetACL:
		var reply proto.ACLStat
		reply.Fields(c)
		res.ACL, res.Stat = reply.ACL, reply.Stat
	case proto.OpSetData, proto.OpSetACL:
		res.Stat.Fields(c)
	case proto.OpGetData:
		c.Buffer(&res.Data)
		res.Stat.Fields(c)
	case proto.OpGetChildren, proto.OpListRecursive:
		c.Strings(&res.Names)
	case proto.OpListWithStats:
		res.decodeList(c)
	case proto.OpGetChildren2, proto.OpFilteredList:
		c.Strings(&res.Names)
		res.Stat.Fields(c)
	case proto.OpError:
		var code proto.Code
		c.Int((*int32)(&code))
		if code != proto.OK {
			res.Err = code
		}
	default:
		c.Fail(fmt.Errorf("unexpected result type %d", int32(op)))
	}
}

// record validates an operation and returns its request record.
func (c *Client) record(o *Op) (jute.Record, error) {
	if o.watch && !o.watchable() {
		return nil, o.invalid(errors.New("the operation cannot set a watch"))
	}
	if featuresOf(o.code) != 0 {
		return c.keeperRecord(o)
	}
	switch o.code {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		abs, err := c.prepareCreate(o.code, o.path, o.acl, o.flags)
		if err != nil {
			return nil, err
		}
		if o.code == proto.OpCreateTTL {
			wire, err := ttlFlags(o.flags, o.ttl)
			if err != nil {
				return nil, o.invalid(err)
			}
			return &proto.CreateTTL{Path: abs, Data: o.data, ACL: o.acl, Flags: wire, TTL: o.ttl.Milliseconds()}, nil
		}
		rec := &proto.Create{Path: abs, Data: o.data, ACL: o.acl, Flags: int32(o.flags)}
		if o.code == proto.OpCreateContainer {
			rec.Flags = proto.FlagContainer
		}
		return rec, nil
	}
	abs, err := c.abs(o.code, o.path)
	if err != nil {
		return nil, err
	}
	if o.code == proto.OpDelete && o.path == "/" {
		abs = "/" // the server refuses it, even under a chroot
	}
	switch o.code {
	case proto.OpDelete, proto.OpCheck:
		return &proto.PathVersion{Path: abs, Version: o.version}, nil
	case proto.OpSetData:
		return &proto.SetData{Path: abs, Data: o.data, Version: o.version}, nil
	case proto.OpGetData, proto.OpGetChildren, proto.OpGetChildren2, proto.OpExists:
		return &proto.PathWatch{Path: abs, Watch: o.watch}, nil
	case proto.OpGetACL, proto.OpSync:
		return &proto.Path{Path: abs}, nil
	case proto.OpSetACL:
		return &proto.SetACL{Path: abs, ACL: o.acl, Version: o.version}, checkACL(o.code, o.path, o.acl)
	}
	return nil, o.invalid(errors.New("the zero Op does nothing"))
}
