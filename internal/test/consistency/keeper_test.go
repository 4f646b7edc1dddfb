// SPDX-License-Identifier: Apache-2.0

package consistency

import (
	"testing"

	"paddock/proto"
	"paddock/zk"
)

// TestKeeperModel does one operation on /0, /0/a, /0/a/x and /1, of which the last is ephemeral.
func TestKeeperModel(t *testing.T) {
	const a, b, x, belowEphemeral = 6, 7, 8, 9
	stat := func(set func(*proto.Stat)) *proto.Stat {
		s := zk.AnyStat()
		set(&s)
		return &s
	}
	for name, row := range map[string]struct {
		op   Op
		code proto.Code
		left int // znodes
	}{
		"absent":                 {Op{Type: proto.OpCheckNotExists, Node: b, Version: -1}, proto.OK, 4},
		"present":                {Op{Type: proto.OpCheckNotExists, Version: -1}, proto.ErrNodeExists, 4},
		"present, other version": {Op{Type: proto.OpCheckNotExists, Version: 1}, proto.OK, 4},
		"create what exists":     {Op{Type: proto.OpCreateIfNotExists, Node: a}, proto.OK, 4},
		"create":                 {Op{Type: proto.OpCreateIfNotExists, Node: b}, proto.OK, 5},
		"below an ephemeral":     {Op{Type: proto.OpCreateIfNotExists, Node: belowEphemeral}, proto.ErrNoChildrenForEphemeral, 4},
		"try a leaf":             {Op{Type: proto.OpTryRemove, Node: x}, proto.OK, 3},
		"try another version":    {Op{Type: proto.OpTryRemove, Node: x, Version: 1}, proto.OK, 4},
		"try a parent":           {Op{Type: proto.OpTryRemove, Node: a, Version: -1}, proto.OK, 4},
		"remove to the limit":    {Op{Type: proto.OpRemoveRecursive, Limit: 3}, proto.OK, 1},
		"remove over the limit":  {Op{Type: proto.OpRemoveRecursive, Limit: 2}, proto.ErrNotEmpty, 4},
		"remove what is missing": {Op{Type: proto.OpRemoveRecursive, Node: b}, proto.OK, 4},
		"same Stat":              {Op{Type: proto.OpCheckStat, Stat: stat(func(s *proto.Stat) { s.Czxid, s.Pzxid, s.Cversion = 1, 2, 1 })}, proto.OK, 4},
		"older Stat":             {Op{Type: proto.OpCheckStat, Stat: stat(func(s *proto.Stat) { s.Pzxid = 1 })}, proto.ErrBadVersion, 4},
		"Stat of nothing":        {Op{Type: proto.OpCheckStat, Node: b, Stat: stat(func(*proto.Stat) {})}, proto.ErrNoNode, 4},
	} {
		var s znodes
		for i, op := range []Op{create(0, 1), create(a, 2), create(x, 3), ephemeral(1, 4)} {
			s.step(op, proto.Zxid(i+1))
		}
		code := s.step(row.op, 5).Code
		if left := len(s.subtree(0)) + len(s.subtree(1)); code != row.code || left != row.left {
			t.Errorf("%s: %v with %d znodes left, want %v with %d", name, code, left, row.code, row.left)
		}
	}
}
