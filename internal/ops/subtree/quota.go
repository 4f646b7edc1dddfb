// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"iter"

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
type Quota struct{ Limits, Used tree.Track }

// LimitsOf returns the znode that holds the limits for path.
func LimitsOf(path string) string { return proto.QuotaPath + path + "/" + proto.LimitsNode }
func statsOf(path string) string  { return proto.QuotaPath + path + "/" + proto.StatsNode }

// ReadQuota returns the quota of path, and the text of its usage. It skips the keys that it cannot parse.
func ReadQuota(ctx context.Context, c *zk.Client, path string) (q Quota, usage string, err error) {
	limits, _, err := readLimits(ctx, c, path)
	if err != nil {
		return q, "", err
	}
	stats, _, err := c.Get(ctx, statsOf(path))
	q.Limits, _ = tree.ParseTrack(limits)
	q.Used, _ = tree.ParseTrack(stats)
	return q, string(stats), err
}

func readLimits(ctx context.Context, c *zk.Client, path string) ([]byte, zk.Stat, error) {
	text, stat, err := c.Get(ctx, LimitsOf(path))
	if errors.Is(err, zk.ErrNoNode) {
		err = ErrNoQuota
	}
	return text, stat, err
}

// withLimit returns text with one limit changed. It drops what it cannot parse, which mends a broken text.
func withLimit(text []byte, limit Limit, value int64) []byte {
	t, _ := tree.ParseTrack(text)
	*[]*int64{SoftCount: &t.Count, SoftBytes: &t.Bytes, HardCount: &t.CountHard, HardBytes: &t.BytesHard}[limit] = value
	return []byte(t.LimitsText())
}

// ChangeLimit changes one limit of an existing quota. The value -1 is no limit.
func ChangeLimit(ctx context.Context, c *zk.Client, path string, limit Limit, value int64) error {
	text, stat, err := readLimits(ctx, c, path)
	if err == nil {
		_, err = c.Set(ctx, LimitsOf(path), withLimit(text, limit, value), stat.Version)
	}
	return err
}

// SetQuota changes one limit of a quota, or makes the quota. It refuses a path with a quota above
// or below it, because only one may apply to a znode.
func SetQuota(ctx context.Context, c *zk.Client, path string, limit Limit, value int64) error {
	for above := range ancestors(path) {
		if _, ok, err := c.Exists(ctx, LimitsOf(above)); err != nil {
			return err
		} else if ok {
			return fmt.Errorf("%s has a parent %s which has a quota", path, above)
		}
	}
	if err := noQuotaBelow(ctx, c, path, path); err != nil {
		return err
	}
	if err := ChangeLimit(ctx, c, path, limit, value); err != ErrNoQuota {
		return err
	}
	for above := range ancestors(Join(path, proto.LimitsNode)) {
		if _, err := c.Create(ctx, proto.QuotaPath+above, nil, zk.OpenACL, 0); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
	if _, err := c.Create(ctx, LimitsOf(path), withLimit(nil, limit, value), zk.OpenACL, 0); err != nil {
		return err
	}
	// The server fills in the real usage.
	_, err := c.Create(ctx, statsOf(path), []byte("count=0,bytes=0"), zk.OpenACL, 0)
	return err
}

// ancestors yields the paths between the root and path, from the top.
func ancestors(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := 1; i < len(path); i++ {
			if path[i] == '/' && !yield(path[:i]) {
				return
			}
		}
	}
}

func noQuotaBelow(ctx context.Context, c *zk.Client, path, at string) error {
	names, err := c.Children(ctx, proto.QuotaPath+at)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	for _, name := range names {
		if name == proto.LimitsNode && at != path {
			return fmt.Errorf("%s has a child %s which has a quota", path, at)
		}
		if name == proto.LimitsNode || name == proto.StatsNode {
			continue
		}
		if err := noQuotaBelow(ctx, c, path, Join(at, name)); err != nil {
			return err
		}
	}
	return nil
}

// DeleteQuota deletes the quota of path, and those of its parents that no other quota needs.
func DeleteQuota(ctx context.Context, c *zk.Client, path string) error {
	if _, _, err := readLimits(ctx, c, path); err != nil {
		return err
	}
	for _, p := range []string{LimitsOf(path), statsOf(path)} {
		if err := c.Delete(ctx, p, zk.AnyVersion); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
	}
	for ; path != ""; path, _ = tree.Split(path) {
		if err := c.Delete(ctx, proto.QuotaPath+path, zk.AnyVersion); errors.Is(err, zk.ErrNotEmpty) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}
