// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/proto"
	"paddock/zk"
)

// A Limit is one of the four limits of a quota.
type Limit int

// The limits. The server only logs that a soft one is exceeded.
const (
	SoftCount Limit = iota
	SoftBytes
	HardCount
	HardBytes
)

// ErrNoQuota means that a path has no quota of its own.
var ErrNoQuota = errors.New("the znode has no quota")

// A Quota is the limits and the usage of a subtree (docs/protocol/znodes.md#quotas). The functions
// for quotas need a client without a chroot.
type Quota struct {
	Limits, Used tree.Track
	UsedText     []byte // as stored
}

// LimitsOf returns the znode that holds the limits for path.
func LimitsOf(path string) string { return proto.QuotaPath + path + "/" + proto.LimitsNode }
func statsOf(path string) string  { return proto.QuotaPath + path + "/" + proto.StatsNode }

// ReadQuota returns the quota of path.
func ReadQuota(ctx context.Context, c *zk.Client, path string) (q Quota, err error) {
	if q.Limits, _, err = readLimits(ctx, c, path); err != nil {
		return q, err
	}
	q.UsedText, _, err = c.Get(ctx, statsOf(path))
	q.Used, _ = tree.ParseTrack(q.UsedText)
	return q, err
}

// readLimits skips the keys that it cannot parse, so that a change mends a broken text.
func readLimits(ctx context.Context, c *zk.Client, path string) (t tree.Track, version int32, err error) {
	text, stat, err := c.Get(ctx, LimitsOf(path))
	if errors.Is(err, zk.ErrNoNode) {
		err = ErrNoQuota
	}
	t, _ = tree.ParseTrack(text)
	return t, stat.Version, err
}

func withLimit(t tree.Track, limit Limit, value int64) []byte {
	*[]*int64{SoftCount: &t.Count, SoftBytes: &t.Bytes, HardCount: &t.CountHard, HardBytes: &t.BytesHard}[limit] = value
	return []byte(t.LimitsText())
}

// ChangeLimit changes one limit of an existing quota. The value -1 is no limit.
func ChangeLimit(ctx context.Context, c *zk.Client, path string, limit Limit, value int64) error {
	t, version, err := readLimits(ctx, c, path)
	if err == nil {
		_, err = c.Set(ctx, LimitsOf(path), withLimit(t, limit, value), version)
	}
	return err
}

// SetQuota changes one limit of a quota, or makes the quota. It refuses a path with a quota above
// or below it, because only one may apply to a znode. A new quota gets the ACL of /zookeeper/quota.
// If the session cannot read all of that ACL, the quota is open to all, and SetQuota reports that.
// It also completes a quota that has only one of its two znodes, which the server does not enforce.
func SetQuota(ctx context.Context, c *zk.Client, path string, limit Limit, value int64) (unprotected bool, err error) {
	if err := checkOnlyQuota(ctx, c, path); err != nil {
		return false, err
	}
	err = ChangeLimit(ctx, c, path, limit, value)
	hasLimits := err == nil
	if !hasLimits && err != ErrNoQuota {
		return false, err
	}
	_, hasStats, err := c.Exists(ctx, statsOf(path))
	if err != nil || hasLimits && hasStats {
		return false, err
	}
	list, _, err := c.GetACL(ctx, proto.QuotaPath)
	switch {
	case errors.Is(err, zk.ErrNoAuth), slices.ContainsFunc(list, masked): // a copy would lock its owners out
		unprotected = !isOpen(list)
		list = zk.OpenACL
	case err != nil:
		return false, err
	}
	if hasLimits {
		return unprotected, createStats(ctx, c, path, list)
	}
	if hasStats { // the server has not updated it without the limits, and counts again only for a new one
		if err := c.Delete(ctx, statsOf(path), zk.AnyVersion); err != nil {
			return false, err
		}
	}
	unlimited := tree.Track{Count: -1, Bytes: -1, CountHard: -1, BytesHard: -1}
	return unprotected, createQuota(ctx, c, path, withLimit(unlimited, limit, value), list)
}

func createQuota(ctx context.Context, c *zk.Client, path string, limits []byte, list []zk.ACL) error {
	at := proto.QuotaPath
	for name := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		at = Join(at, name)
		if _, err := c.Create(ctx, at, nil, list, 0); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
	if _, err := c.Create(ctx, LimitsOf(path), limits, list, 0); err != nil {
		return err
	}
	return createStats(ctx, c, path, list)
}

func createStats(ctx context.Context, c *zk.Client, path string, list []zk.ACL) error {
	// The server fills in the real usage.
	_, err := c.Create(ctx, statsOf(path), []byte("count=0,bytes=0"), list, 0)
	if errors.Is(err, zk.ErrNodeExists) { // another client has found the quota incomplete
		return nil
	}
	return err
}

// checkOnlyQuota fails if a znode above or below path has a quota.
func checkOnlyQuota(ctx context.Context, c *zk.Client, path string) error {
	for above, _ := tree.Split(path); above != ""; above, _ = tree.Split(above) {
		if _, ok, err := c.Exists(ctx, LimitsOf(above)); err != nil {
			return err
		} else if ok {
			return fmt.Errorf("%s has a parent %s which has a quota", path, above)
		}
	}
	err := Walk(ctx, c, proto.QuotaPath+path, Reading{}, func(n *Node) error {
		if n.Depth > 0 && slices.Contains(n.Children, proto.LimitsNode) {
			return fmt.Errorf("%s has a child %s which has a quota", path, strings.TrimPrefix(n.Path, proto.QuotaPath))
		}
		return n.Denied
	})
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	return err
}

// DeleteQuota deletes the quota of path, and those of its parents that no other quota needs.
// It uses one transaction, so a refusal changes nothing.
func DeleteQuota(ctx context.Context, c *zk.Client, path string) error {
	err := deleteQuota(ctx, c, path)
	if errors.Is(err, zk.ErrNotEmpty) { // another client has just added a quota below one of the parents
		return deleteQuota(ctx, c, path)
	}
	return err
}

func deleteQuota(ctx context.Context, c *zk.Client, path string) error {
	if _, _, err := readLimits(ctx, c, path); err != nil {
		return err
	}
	ops := []zk.Op{zk.DeleteOp(LimitsOf(path), zk.AnyVersion)}
	_, hasStats, err := c.Exists(ctx, statsOf(path))
	if err != nil {
		return err
	}
	if hasStats {
		ops = append(ops, zk.DeleteOp(statsOf(path), zk.AnyVersion))
	}
	deletedChildren := len(ops)
	for ; path != ""; path, _ = tree.Split(path) {
		stat, _, err := c.Exists(ctx, proto.QuotaPath+path)
		if err != nil {
			return err
		}
		if int(stat.NumChildren) > deletedChildren {
			break
		}
		ops = append(ops, zk.DeleteOp(proto.QuotaPath+path, zk.AnyVersion))
		deletedChildren = 1
	}
	_, err = c.Multi(ctx, ops...)
	return err
}
