// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/observe/meter"
	"paddock/proto"
)

func (a *Admin) namespaceMetrics() []Metric {
	m, refused := a.meters(), map[string]int64{}
	for key, e := range m.Writes.OverQuota.All() {
		refused[key] = a.read(&e.Distribution).Count
	}
	countLimit, bytesLimit, count, bytes := quotaSums{}, quotaSums{}, quotaSums{}, quotaSums{}
	for _, q := range a.quotas() {
		countLimit.add(q.Path, hardOrSoft(q.Limits.CountHard, q.Limits.Count))
		bytesLimit.add(q.Path, hardOrSoft(q.Limits.BytesHard, q.Limits.Bytes))
		count.add(q.Path, q.Used.Count)
		bytes.add(q.Path, q.Used.Bytes)
	}
	return []Metric{
		summary("read_per_namespace", "bytes of a read: path, data or names, and Stat").by(&m.Reads.Bytes),
		summary("write_per_namespace", "bytes of a change: path and data").by(&m.Writes.Bytes),
		gauges("quota_count_limit_per_namespace", "key", countLimit, "znodes that the quotas allow; -1 without a limit"),
		gauges("quota_bytes_limit_per_namespace", "key", bytesLimit, "bytes that the quotas allow; -1 without a limit"),
		gauges("quota_count_usage_per_namespace", "key", count, "znodes under quotas").alertIf("it nears its limit"),
		gauges("quota_bytes_usage_per_namespace", "key", bytes, "bytes under quotas").alertIf("it nears its limit"),
		gauges("quota_exceeded_error_per_namespace", "key", refused, "writes that a quota refused").as(Counter).alertIf("it grows"),
	}
}

func hardOrSoft(hard, soft int64) int64 {
	if hard >= 0 {
		return hard
	}
	return soft
}

// quotaSums has a sum for each top znode. It is -1 if none of its quotas has the value.
type quotaSums map[string]int64

func (s quotaSums) add(path string, v int64) {
	key := meter.Namespace(path)
	if _, ok := s[key]; !ok && !meter.Admits(len(s), key) {
		key = meter.OtherKey
	}
	if sum, ok := s[key]; !ok || sum < 0 {
		s[key] = max(v, -1)
	} else {
		s[key] += max(v, 0)
	}
}

// maxQuotaZnodes bounds the search for quotas, since any client may create znodes there.
const maxQuotaZnodes = 10_000

// quotas returns the tree's quotas. It takes a view for each znode, so writes go on.
func (a *Admin) quotas() (found []tree.Quota) {
	if !a.hasTree() {
		return nil
	}
	paths := []string{proto.QuotaPath}
	for i := 0; i < len(paths); i++ {
		v := a.src.Pipeline.Tree().View(0)
		if path, ok := strings.CutSuffix(paths[i][len(proto.QuotaPath):], "/"+proto.LimitsNode); ok && path != "" {
			if q, ok, err := v.Quota(path); ok && err == nil && q.Path == path {
				found = append(found, q)
			}
		} else if n := v.Find(paths[i]); n != 0 && len(paths)+int(v.NumChildren(n)) <= maxQuotaZnodes {
			v.Children(n, func(child tree.Ref) { paths = append(paths, v.Path(child)) })
		}
		v.Close()
	}
	return found
}
