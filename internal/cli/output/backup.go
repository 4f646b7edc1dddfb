// SPDX-License-Identifier: Apache-2.0

package output

import (
	"fmt"
	"io"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/past"
)

// Backup prints the report of a backup to an archive.
func Backup(w io.Writer, json bool, b backup.Result) error { return printBackup(w, json, b) }

func printBackup(w io.Writer, json bool, b backup.Result, more ...any) error {
	r, kind := NewRecords(w, json), "incremental"
	if b.Full {
		kind = "full"
	}
	if err := r.print(append([]any{"backup", kind, "first", b.First.String(), "last", b.Last.String(),
		"snapshots", b.Snapshots, "transactions", b.Transactions, "bytes", b.Bytes}, more...)...); err != nil {
		return err
	}
	return r.Flush()
}

// Chains prints the report of a run that has just ended.
func Chains(w io.Writer, json bool, done chains.Report) error {
	for _, a := range done.Added {
		var more []any
		if !a.Alone {
			more = []any{"chain", a.Chain, "time", past.Stamp(time.Now().UnixMilli())}
		}
		if err := printBackup(w, json, a.Result, more...); err != nil {
			return err
		}
	}
	return Removed(w, json, done.Removed, false)
}

// Removed prints the paths of the chains that were removed, or would be.
func Removed(w io.Writer, json bool, paths []string, dryRun bool) error {
	r, key := NewRecords(w, json), "removed"
	if dryRun {
		key = "would_remove"
	}
	for _, path := range paths {
		if err := r.print(key, path); err != nil {
			return err
		}
	}
	return r.Flush()
}

// Series prints the backup series in a destination.
func Series(w io.Writer, json bool, all []chains.Summary) error {
	r := NewRecords(w, json)
	for _, h := range all {
		err := r.print("series", h.Name, "begun", h.Begun, "last_run", h.LastRun, "last", h.Last,
			"chains", h.Chains, "bytes", h.Bytes)
		if err != nil {
			return err
		}
	}
	return r.Flush()
}

// Expired prints the report of a dry run of --keep-for.
func Expired(w io.Writer, json bool, target string, limit time.Time, old []chains.Old) error {
	r := NewRecords(w, json)
	for _, c := range old {
		if err := r.print("would_remove", c.Chain, "last_run", past.Stamp(c.Ended.UnixMilli())); err != nil {
			return err
		}
	}
	if err := r.print("target", target, "keep_since", past.Stamp(limit.UnixMilli()), "chains_given_up", len(old)); err != nil {
		return err
	}
	return r.Flush()
}

// Chain names the chain that the next lines are about.
func Chain(w io.Writer, json bool, path string) error {
	r := NewRecords(w, json)
	if err := r.print("chain", path); err != nil {
		return err
	}
	return r.Flush()
}

// RestorePlan describes a restore of the whole tree before the user confirms it.
func RestorePlan(w io.Writer, plan backup.Restore, expireSessions bool) {
	fmt.Fprintf(w, "Planned for %s: restore all data to %s\n", plan.Target, plan.Point)
	fmt.Fprintf(w, "Transactions to discard: at least %d, plus any written from now on\n", plan.GivenUp)
	verb := "restore"
	if expireSessions {
		verb = "omit"
	}
	fmt.Fprintf(w, "Ephemeral znodes to %s: %d\n", verb, len(plan.Ephemerals))
	FirstLines(w, plan.Ephemerals)
}

// Restored prints the report of a restore of the whole tree. A dry run also says what it would replace.
func Restored(w io.Writer, json bool, done backup.Restore, dryRun bool) error {
	r, fields := NewRecords(w, json), []any{"restored", done.Zxid.String()}
	if dryRun {
		fields[0] = "would_restore"
	}
	if !done.Time.IsZero() {
		fields = append(fields, "time", past.Stamp(done.Time.UnixMilli()))
	}
	if fields = withSummary(done.Summary, fields...); dryRun {
		if fields = append(fields, "target", done.Target); done.Replaced {
			fields = append(fields, "target_zxid", done.From.String())
		}
		if done.HadZnodes > 0 {
			fields = append(fields, "target_znodes", done.HadZnodes)
		}
		fields = append(fields, "transactions_given_up", done.GivenUp)
	}
	if err := r.print(fields...); err != nil {
		return err
	}
	return r.Flush()
}

// Verified prints the report of paddock backup verify: the ranges that can be restored, and the last tree if all is well.
func Verified(w io.Writer, json bool, ranges []past.Range, end past.Summary, ok bool) error {
	r := NewRecords(w, json)
	for _, have := range ranges {
		fields := []any{"first", have.First.Zxid.String(), "last", have.Last.Zxid.String()}
		for i, p := range []past.Point{have.First, have.Last} {
			if !p.Time.IsZero() {
				fields = append(fields, []string{"since", "until"}[i], past.Stamp(p.Time.UnixMilli()))
			}
		}
		if err := r.print(fields...); err != nil {
			return err
		}
	}
	if ok {
		if err := r.print(withSummary(end, "status", "ok", "last", end.Zxid.String())...); err != nil {
			return err
		}
	}
	return r.Flush()
}
