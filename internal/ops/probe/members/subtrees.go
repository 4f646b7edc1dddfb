// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"fmt"
	"slices"

	"paddock/internal/ops/probe/words"
)

// warnOfSubtrees warns of each ready member that does not enforce a part of another's acl.subtrees.
// It can tell if conf is whitelisted there, or if the member is Apache ZooKeeper.
func warnOfSubtrees(ctx context.Context, c words.Client, rows []words.Status) {
	values, known := make([][]string, len(rows)), make([]bool, len(rows))
	words.InParallel(len(rows), func(i int) {
		if rows[i].State == words.Ready {
			var err error
			values[i], err = c.Subtrees(ctx, rows[i].Addr)
			known[i] = err == nil
		}
	})
	wanted := slices.Concat(values...)
	for i := range rows {
		row := &rows[i]
		lacking := slices.IndexFunc(wanted, func(pattern string) bool { return !slices.Contains(values[i], pattern) })
		if lacking < 0 || row.State != words.Ready {
			continue
		}
		if !known[i] && !isApache(ctx, c, row.Addr) {
			continue
		}
		row.Warn(fmt.Sprintf("it lacks the acl.subtrees entry %s, which another member has, "+
			"so applications may not be isolated. Run paddock doctor", wanted[lacking]))
	}
}

func isApache(ctx context.Context, c words.Client, addr string) bool {
	srvr, err := c.Srvr(ctx, addr)
	return err == nil && !srvr.Paddock
}
