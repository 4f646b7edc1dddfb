// SPDX-License-Identifier: Apache-2.0

package output

import (
	"cmp"
	"io"

	"paddock/internal/ops/backup"
	"paddock/internal/ops/past"
)

// Backup prints the report of paddock backup.
func Backup(w io.Writer, json bool, b backup.Result) error {
	r, kind := NewRecords(w, json), "incremental"
	if b.Full {
		kind = "full"
	}
	return cmp.Or(r.print("backup", kind, "first", b.First.String(), "last", b.Last.String(),
		"snapshots", b.Snapshots, "transactions", b.Transactions, "bytes", b.Bytes), r.Flush())
}

// Restored prints the report of a restore of the whole tree.
func Restored(w io.Writer, json bool, s past.Summary) error {
	r, fields := NewRecords(w, json), []any{"restored", s.Zxid.String()}
	if !s.Time.IsZero() {
		fields = append(fields, "time", past.Stamp(s.Time.UnixMilli()))
	}
	return cmp.Or(r.print(withSummary(s, fields...)...), r.Flush())
}
