// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// firstBytes is more than the logs of a few quiet restarts.
const firstBytes = 64 << 10

// RecentStarts returns ever earlier values for q.Since, for a caller that wants the last changes of q.
// The first start covers firstBytes or more, and each later one four times as much. Together, the later ones cost at most
// a third of a full read.
func (f *Files) RecentStarts(ctx context.Context, q Query) (starts []Moment) {
	l, err := f.listFrom(ctx, q.Until)
	if err != nil || len(l.logs) == 0 { // reading the changes reports the error
		return nil
	}
	logs := l.logs
	if !q.Since.IsLatest() {
		logs = l.logsFrom(q.Since)
	}
	end := len(logs) - len(l.logsFrom(q.Until)) + 1
	var total, covered int64
	whole := logs[:max(end-1, 0)] // most of the last log may be padding, or lie after q.Until
	for _, log := range whole {
		total += log.Size
	}
	next := int64(firstBytes)
	for i := len(whole) - 1; i > 0; i-- {
		covered += logs[i].Size
		if covered >= next && (starts == nil || 4*covered <= total) {
			starts = append(starts, AtZxid(logs[i].Zxid+1)) // the first transaction would need the log before
			next = 4 * covered
		}
	}
	return starts
}

// logsFrom returns the log that has the last transaction of m, and all later ones.
func (l *listing) logsFrom(m Moment) []storage.File {
	first := l.guessLog(m)
	for ; first > 0; first-- {
		if head := l.headOf(l.logs[first]); head.logged && !head.failed && m.Includes(head) {
			break
		}
	}
	var newest time.Time
	for i := first; i < len(l.logs); i++ {
		head := l.headOf(l.logs[i])
		if !head.logged {
			continue
		}
		if !m.Includes(head) {
			break
		}
		if m.kind == byTime && head.Time.Before(newest) { // the clock went back, so m may be in an earlier log
			continue
		}
		newest = head.Time
		if !head.failed { // or its digest is in an earlier log
			first = i
		}
	}
	return l.logs[first:]
}

// guessLog returns the index of a log shortly before m, using only file names and modification times.
// It scans linearly, because the times are not sorted if the clock was set back.
func (l *listing) guessLog(m Moment) (guess int) {
	var newest time.Time
	for i, f := range l.logs {
		p := Point{Zxid: f.Zxid}
		if m.kind == byTime {
			p.Time = l.Written(f.Path)
		}
		if !m.Includes(p) {
			break
		}
		if m.kind != byTime || p.Time.After(newest) {
			guess, newest = i, p.Time
		}
	}
	return guess
}

// headOf returns the first transaction of a log, or the zero Point. It ignores errors; walk reports them if it needs the log.
func (l *listing) headOf(log storage.File) (head Point) {
	quiet := vfs.Counted(l.ctx, l.intact(l.disk(), ""), func(int64) {})
	storage.ScanLog(quiet, log.Path, func(e storage.Entry) error {
		if t, err := e.Txn(); err == nil {
			head = pointOf(&t)
		}
		return errStop
	}, nil)
	return head
}

// searchFiles returns the index of the first file whose zxid is at least z, and reports whether it equals z.
func searchFiles(files []storage.File, z proto.Zxid) (int, bool) {
	return slices.BinarySearchFunc(files, z, func(f storage.File, z proto.Zxid) int { return cmp.Compare(f.Zxid, z) })
}
