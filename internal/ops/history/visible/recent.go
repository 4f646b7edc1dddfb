// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"slices"
	"sort"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// maxRecent bounds the bytes of the changes that a Follower keeps. Only tests change it.
var maxRecent = 8 * MaxBatch

// recent holds the last changes of the whole tree, so a stream that returns soon needs no file.
// A copy stays valid while the original goes on.
type recent struct {
	after   proto.Zxid // no change after this transaction is missing
	records []*record
	size    int
}

// add keeps r. When it is full, it drops the older half.
func (rc *recent) add(r *record) {
	rc.records = append(rc.records, r)
	rc.size += r.size()
	if rc.size <= maxRecent {
		return
	}
	kept := rc.records
	for rc.size > maxRecent/2 {
		rc.after = kept[0].zxid
		rc.size -= kept[0].size()
		kept = kept[1:]
	}
	rc.records = slices.Clone(kept) // the old array would keep the dropped ones in memory
}

// Recent is like Replayer.Read up to the last change that f has read, but reads no file. It reports
// false if f does not remember all changes after since.
func (f *Follower) Recent(scope *Scope, since proto.Zxid) (b Batch, ok bool) {
	f.mu.Lock()
	kept, at := f.recent, f.at
	f.mu.Unlock()
	// Of an earlier epoch, only the logs tell whether that transaction was committed.
	if since < kept.after || since > at || since.Epoch() != at.Epoch() {
		return b, false
	}
	first := sort.Search(len(kept.records), func(i int) bool { return kept.records[i].zxid > since })
	in := inbox{Scope: scope, Batch: Batch{last: lastACLs{}}}
	for _, r := range kept.records[first:] {
		if scope.has(r.path) {
			in.add(r)
		} else if r.path != scope.top {
			continue
		}
		if r.path == scope.top && setsACL(r.op) {
			in.sharedAt = r.zxid
		}
		c := change.Change{Op: r.op, Path: r.path, ACL: r.acl}
		in.last.note(past.Change{Point: past.Point{Zxid: r.zxid}, Change: c}) // also after a cut
	}
	if !in.Cut {
		in.UpTo = at
	}
	return in.Batch, true
}
