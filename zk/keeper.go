// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"errors"
	"math"

	"paddock/jute"
	"paddock/proto"
)

// CreateIfNotExistsOp is like [CreateOp], but succeeds without changing anything if the
// znode exists. The flags must not include [Sequential]. It is a ClickHouse Keeper
// extension; see [Client.Features].
func CreateIfNotExistsOp(path string, data []byte, acl []ACL, flags CreateFlags) Op {
	return Op{code: proto.OpCreateIfNotExists, path: path, data: data, acl: acl, flags: flags}
}

// TryDeleteOp is like [DeleteOp], but succeeds without changing anything if the znode is
// missing, has a different version or has children. It is a ClickHouse Keeper extension;
// see [Client.Features].
func TryDeleteOp(path string, version int32) Op {
	return Op{code: proto.OpTryRemove, path: path, version: version}
}

// DeleteRecursiveOp returns an Op that atomically deletes a znode and its descendants.
// The Op succeeds if the znode is missing. It fails with [ErrNotEmpty] if the subtree,
// including its root, has more than limit znodes or is too large for one transaction. It
// requires [PermDelete] on the parent and on every znode in the subtree. It is a
// ClickHouse Keeper extension; see [Client.Features].
func DeleteRecursiveOp(path string, limit int) Op {
	return Op{code: proto.OpRemoveRecursive, path: path, limit: limit}
}

// CheckNotExistsOp returns an Op that fails with [ErrNodeExists] if the znode exists with
// the given version, which may be [AnyVersion]. It is a ClickHouse Keeper extension; see
// [Client.Features].
func CheckNotExistsOp(path string, version int32) Op {
	return Op{code: proto.OpCheckNotExists, path: path, version: version}
}

// CheckStatOp returns an Op that fails with [ErrBadVersion] unless the znode has the
// given Stat. A field of -1 matches any value; see [AnyStat]. It is a ClickHouse Keeper
// extension; see [Client.Features].
func CheckStatOp(path string, stat Stat) Op {
	return Op{code: proto.OpCheckStat, path: path, stat: &stat}
}

// AnyStat returns a Stat with every field set to -1, which matches any znode in a
// [CheckStatOp]. Overwrite the fields that you want to check.
func AnyStat() Stat {
	return Stat{Czxid: -1, Mzxid: -1, Ctime: -1, Mtime: -1, Version: -1, Cversion: -1, Aversion: -1,
		EphemeralOwner: -1, DataLength: -1, NumChildren: -1, Pzxid: -1}
}

// ListOptions select which children a [ListOp] returns, and whether it also returns their
// Stats and data.
type ListOptions struct {
	Kind byte // proto.ListAll (the default), proto.ListPersistent or proto.ListEphemeral
	Stat bool // fills OpResult.Stats
	Data bool // fills OpResult.Values
}

// ListOp is like [ChildrenWithStatOp], but can filter the children and return their Stats
// and data. If any option is set, it fails with [ErrNoAuth] unless the client may read
// every child. The reply must fit within the limit of [WithMaxReply]. It is valid only
// for Async, and is a ClickHouse Keeper extension; see [Client.Features].
func ListOp(path string, opt ListOptions) Op {
	if opt.Stat || opt.Data {
		return Op{code: proto.OpListWithStats, path: path, list: opt}
	}
	return Op{code: proto.OpFilteredList, path: path, list: opt}
}

// DescendantsOp returns an Op that lists a znode's descendants, breadth first.
// OpResult.Names holds their full paths, such as "/a/b/c", without the chroot. The list
// omits subtrees that the client may not read, and is silently truncated to limit paths.
//
// The Op fails with [ErrBadArguments] if limit is less than 1. It is valid only for
// Async, and is a ClickHouse Keeper extension; see [Client.Features].
func DescendantsOp(path string, limit int) Op {
	return Op{code: proto.OpListRecursive, path: path, limit: limit}
}

// featuresOf returns what a server must offer for an operation. Apache's need nothing.
func featuresOf(op proto.OpCode) proto.Features {
	switch op {
	case proto.OpFilteredList:
		return proto.FeatureFilteredList
	case proto.OpCheckNotExists:
		return proto.FeatureCheckNotExists
	case proto.OpCreateIfNotExists:
		return proto.FeatureCreateIfNotExists
	case proto.OpRemoveRecursive:
		return proto.FeatureRemoveRecursive
	case proto.OpCheckStat:
		return proto.FeatureCheckStat
	case proto.OpTryRemove:
		return proto.FeatureTryRemove
	case proto.OpListWithStats:
		return proto.FeatureFilteredList | proto.FeatureListWithStats
	case proto.OpListRecursive:
		return proto.FeatureListRecursive
	}
	return 0
}

// keeperRecord is like record, for Keeper's operations.
func (c *Client) keeperRecord(o *Op) (jute.Record, error) {
	abs, err := c.abs(o.code, o.path)
	switch {
	case err != nil:
		return nil, err
	case o.path == "/" && (o.code == proto.OpTryRemove || o.code == proto.OpRemoveRecursive):
		return nil, o.invalid(errors.New("the root cannot be deleted, even under a chroot"))
	case o.flags&Sequential != 0:
		return nil, o.invalid(errors.New("the znode cannot be sequential"))
	case o.limit < 1 && (o.code == proto.OpRemoveRecursive || o.code == proto.OpListRecursive):
		return nil, o.invalid(errors.New("the limit must be at least 1"))
	case o.list.Kind > proto.ListEphemeral:
		return nil, o.invalid(errors.New("unknown Kind in the list options"))
	}
	switch o.code {
	case proto.OpCreateIfNotExists:
		_, err := c.prepareCreate(o.code, o.path, o.acl, o.flags)
		return &proto.Create{Path: abs, Data: o.data, ACL: o.acl, Flags: int32(o.flags)}, err
	case proto.OpCheckNotExists, proto.OpTryRemove:
		return &proto.PathVersion{Path: abs, Version: o.version}, nil
	case proto.OpCheckStat:
		return &proto.CheckStat{Path: abs, Version: AnyVersion, Stat: *o.stat}, nil
	case proto.OpFilteredList:
		return &proto.FilteredList{Path: abs, Watch: o.watch, Kind: o.list.Kind}, nil
	case proto.OpListWithStats:
		return &proto.ListWithStats{Path: abs, Watch: o.watch, Kind: o.list.Kind, WithStat: o.list.Stat, WithData: o.list.Data}, nil
	}
	return &proto.PathLimit{Path: abs, Limit: uint32(min(uint64(o.limit), math.MaxUint32))}, nil
}

// decodeList reads the result of a listWithStats.
func (res *OpResult) decodeList(c *jute.Coder) {
	var r proto.NamesStats
	r.Fields(c)
	if n := len(r.Names); len(r.Stats) > 0 && len(r.Stats) != n || len(r.Data) > 0 && len(r.Data) != n {
		c.Fail(errors.New("the response has different numbers of names, stats and values"))
	}
	res.Names, res.Stat, res.Stats, res.Values = r.Names, r.Stat, r.Stats, r.Data
}
