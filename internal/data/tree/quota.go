// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"

	"paddock/proto"
)

// Quotas live in the tree (docs/protocol/znodes.md#quotas): clients create
//
//	/zookeeper/quota<path>/zookeeper_limits   what is allowed
//	/zookeeper/quota<path>/zookeeper_stats    what is used, kept by the server
//
// Every change below <path> rewrites the usage text in place. Each server does that
// itself, without a transaction and without updating the znode's stat.

// Track is the text of a limits or a stats znode, such as
// count=5,bytes=100=;byteHardLimit=200;countHardLimit=10. A key that is
// missing or empty is -1: no limit.
type Track struct {
	Count, Bytes         int64
	CountHard, BytesHard int64
	more                 map[string]int64 // every key but count and bytes, the hard limits too
}

// ErrTrack means that a quota text cannot be parsed.
var ErrTrack = errors.New("invalid quota value")

// maxTrack bounds a quota text, which every write below the quota parses under the lock.
// The four known keys need 123 bytes at most.
const maxTrack = 256

// ParseTrack reads a quota text. Empty text has no limit. With an error it returns the keys that it could read.
func ParseTrack(text []byte) (t Track, err error) {
	t = Track{Count: -1, Bytes: -1, CountHard: -1, BytesHard: -1}
	if len(text) > maxTrack {
		return t, fmt.Errorf("%w: longer than %d bytes", ErrTrack, maxTrack)
	}
	for _, part := range strings.FieldsFunc(string(text), func(r rune) bool { return r == ',' || r == ';' }) {
		key, value, ok := strings.Cut(part, "=")
		n, bad := strconv.ParseInt(cmp.Or(strings.TrimRight(value, "="), "-1"), 10, 64)
		if !ok || key == "" || bad != nil {
			if err == nil {
				err = fmt.Errorf("%w: %q", ErrTrack, text)
			}
			continue
		}
		switch key {
		case "count":
			t.Count = n
			continue
		case "bytes":
			t.Bytes = n
			continue
		case "countHardLimit":
			t.CountHard = n
		case "byteHardLimit":
			t.BytesHard = n
		}
		if t.more == nil {
			t.more = map[string]int64{}
		}
		t.more[key] = n
	}
	return t, err
}

// LimitsText returns the text that zkCli writes, which has all four limits and no other key.
func (t Track) LimitsText() string {
	t.more = map[string]int64{"byteHardLimit": t.BytesHard, "countHardLimit": t.CountHard}
	return t.String()
}

// String returns the text in the form that servers write.
func (t Track) String() string {
	b := fmt.Appendf(nil, "count=%d,bytes=%d", t.Count, t.Bytes)
	for i, k := range slices.Sorted(maps.Keys(t.more)) {
		if i == 0 {
			b = append(b, '=')
		}
		b = fmt.Appendf(b, ";%s=%d", k, t.more[k])
	}
	return string(b)
}

const (
	limitsSuffix = "/" + proto.LimitsNode
	statsSuffix  = "/" + proto.StatsNode
)

// quotaKey returns the key of path in Tree.quotas.
func (t *Tree) quotaKey(path string) uint64 { return maphash.String(t.seed, path) }

// quotaFor returns the nearest path at or above path that has a quota. It hashes each byte
// once, because a path may have thousands of ancestors.
func (t *Tree) quotaFor(path string) (nearest string, ok bool) {
	if len(t.quotas) == 0 {
		return "", false
	}
	var h maphash.Hash
	h.SetSeed(t.seed)
	for from, end := 0, 1; end <= len(path); end++ {
		if end < len(path) && path[end] != '/' {
			continue
		}
		h.WriteString(path[from:end])
		from = end
		if _, found := t.quotas[h.Sum64()]; found {
			nearest, ok = path[:end], true
		}
	}
	return nearest, ok
}

// Quota holds the limits and usage of a subtree.
type Quota struct {
	Path   string // root of the subtree
	Limits Track
	Used   Track
}

// Quota returns the quota that applies to path. It returns an error if the limits cannot
// be parsed.
func (v View) Quota(path string) (q Quota, ok bool, err error) {
	t := v.t
	if q.Path, ok = t.quotaFor(path); !ok {
		return q, false, nil
	}
	lim := t.find(proto.QuotaPath + q.Path + limitsSuffix)
	if lim == 0 {
		return q, false, nil
	}
	if q.Limits, err = ParseTrack(v.Data(lim)); err != nil {
		return q, true, err
	}
	used := t.find(proto.QuotaPath + q.Path + statsSuffix)
	if used == 0 {
		return q, false, nil
	}
	if q.Used, err = ParseTrack(v.Data(used)); err != nil {
		q.Used, err = t.usage(q.Path), nil
	}
	return q, true, nil
}

// usage returns the znodes and bytes at and below path.
func (t *Tree) usage(path string) Track {
	u := Track{CountHard: -1, BytesHard: -1}
	if r := t.find(path); r != 0 {
		n := t.nodes.node(r)
		u.Count, u.Bytes = 1+int64(n.descendants), n.totalData.get()
	}
	return u
}

// quotaOf returns the path to which a limits or stats znode below parent applies.
func quotaOf(parent string) (string, bool) {
	p, ok := strings.CutPrefix(parent, proto.QuotaPath)
	return p, ok && p != "" && p[0] == '/'
}

func (t *Tree) quotaCreated(r Ref, path, parent, name string, data []byte) {
	if q, ok := quotaOf(parent); ok || parent == proto.QuotaPath { // a stats znode there counts the whole tree, once
		switch {
		case name == proto.StatsNode:
			t.setData(r, path, []byte(t.usage(q).String()))
		case name == proto.LimitsNode && ok:
			t.quotas[t.quotaKey(q)] = struct{}{}
		}
	}
	t.quotaChanged(path, 1, int64(len(data)))
}

func (t *Tree) quotaRemoved(path, parent, name string, dataLen int64) {
	if q, ok := quotaOf(parent); ok && name == proto.LimitsNode {
		delete(t.quotas, t.quotaKey(q))
	}
	t.quotaChanged(path, -1, -dataLen)
}

// quotaChanged updates the usage text of the nearest quota.
func (t *Tree) quotaChanged(path string, count, bytes int64) {
	q, ok := t.quotaFor(path)
	if !ok || count == 0 && bytes == 0 {
		return
	}
	stats := proto.QuotaPath + q + statsSuffix
	r := t.find(stats)
	if r == 0 {
		t.quotaProblem(q, "usage is not tracked: "+stats+" is missing")
		return
	}
	n := t.nodes.node(r)
	u, err := ParseTrack(t.data(n))
	if err != nil || n.dataLen <= 0 {
		// A client overwrote the text. Apache's server stops here; this one recounts.
		u = t.usage(q)
	} else {
		u.Count += count
		u.Bytes += bytes
	}
	t.setData(r, stats, []byte(u.String()))
	if count <= 0 && bytes <= 0 {
		return
	}
	if l := t.find(proto.QuotaPath + q + limitsSuffix); l != 0 {
		lim, err := ParseTrack(t.data(t.nodes.node(l)))
		switch {
		case err != nil:
			t.quotaProblem(q, "limits cannot be read: "+err.Error())
		case lim.Count > -1 && u.Count > lim.Count:
			t.quotaProblem(q, fmt.Sprintf("count quota exceeded: %d znodes, limit %d", u.Count, lim.Count))
		case lim.Bytes > -1 && u.Bytes > lim.Bytes:
			t.quotaProblem(q, fmt.Sprintf("bytes quota exceeded: %d bytes, limit %d", u.Bytes, lim.Bytes))
		}
	}
}

func (t *Tree) quotaProblem(path, problem string) {
	if t.onQuota != nil {
		t.onQuota(strings.Clone(path), problem) // path may point into a buffer that is reused
	}
}

// OnQuota sets the function that is called for exceeded soft limits and broken quotas. It
// runs under the write lock and must not block. Call OnQuota before the tree is shared.
func (t *Tree) OnQuota(f func(path, problem string)) { t.onQuota = f }

// RebuildQuotas finds the quotas after a load and recounts their usage.
func (w Writer) RebuildQuotas() {
	t := w.t
	t.quotas = map[uint64]struct{}{}
	root := t.find(proto.QuotaPath)
	if root == 0 {
		return
	}
	var stats []string
	t.walk(root, func(r Ref) {
		switch name := string(t.name(t.nodes.node(r))); name {
		case proto.LimitsNode, proto.StatsNode:
			path := t.path(r)
			up, _ := Split(path)
			q, ok := quotaOf(up)
			if !ok {
				return
			}
			if name == proto.LimitsNode {
				t.quotas[t.quotaKey(q)] = struct{}{}
			} else {
				stats = append(stats, q)
			}
		}
	})
	for _, q := range stats {
		path := proto.QuotaPath + q + statsSuffix
		t.setData(t.find(path), path, []byte(t.usage(q).String()))
	}
}
