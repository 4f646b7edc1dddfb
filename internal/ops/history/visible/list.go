// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"context"
	"errors"
	"slices"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// maxCandidates bounds the changes that List keeps, and so those about which it asks the server.
// Only tests change it.
var maxCandidates = 10_000

// An Entry is a change, without its data and ACL, and its author.
type Entry struct {
	past.Change
	Author past.Author
	Size   int // of the data

	Ephemeral bool
}

// A Page is the last changes in a range.
type Page struct {
	Entries []Entry    // the newest first
	Older   proto.Zxid // if not 0, there may be more changes before this transaction
	Gaps    []past.Gap
}

// Limits end a Page, at the end of a transaction, once it has reached either of them.
type Limits struct{ Changes, Transactions int }

// maxPasses bounds how often List reads on because the session may read none of the candidates now.
const maxPasses = 5

// List returns the last changes that q and the filter select. An empty page can still have older ones.
func (r *Reader) List(ctx context.Context, q past.Query, filter Filter, limits Limits) (*Page, error) {
	for pass := 1; ; pass++ {
		page, err := r.listRecent(ctx, q, filter, limits)
		if err != nil || len(page.Entries) > 0 || page.Older == 0 || len(page.Gaps) > 0 || pass == maxPasses {
			return page, err
		}
		q.Until = past.AtZxid(page.Older).Before()
	}
}

// listRecent is one pass of List. It reads older logs only if the newer ones do not fill the page.
func (r *Reader) listRecent(ctx context.Context, q past.Query, filter Filter, limits Limits) (*Page, error) {
	warnings := len(r.Warnings)
	for _, since := range r.files.RecentStarts(ctx, q) {
		if r.mayFill(ctx, q, since, filter, limits) {
			page, err := r.list(ctx, q, since, filter, limits)
			if err == nil && page.Older != 0 {
				return page, nil
			}
		}
		r.Warnings = r.Warnings[:warnings]
		r.files.ForgetWarnings()
	}
	return r.list(ctx, q, q.Since, filter, limits)
}

var errEnough = errors.New("the logs have more changes than a page")

// mayFill reports whether the logs from since on exceed a page, if the session may read all of them. Unlike list,
// it loads no ACLs, which can cost more than reading those logs.
func (r *Reader) mayFill(ctx context.Context, q past.Query, since past.Moment, filter Filter, limits Limits) bool {
	q.Path, q.Since = r.abs(q.Path), since
	var last proto.Zxid
	err := r.files.Changes(ctx, q, func(c past.Change) error {
		if !filter.hasChange(c.Op, r.rel(c.Path)) {
			return nil
		}
		if limits.Changes <= 0 || limits.Transactions <= 0 {
			return errEnough
		}
		limits.Changes--
		if c.Zxid != last {
			limits.Transactions, last = limits.Transactions-1, c.Zxid
		}
		return nil
	}, func(past.Gap) error { return nil })
	return errors.Is(err, errEnough)
}

// list is List for the logs from since on.
func (r *Reader) list(ctx context.Context, q past.Query, since past.Moment, filter Filter, limits Limits) (*Page, error) {
	t, last, page := &tracker{Reader: r, root: r.abs(q.Path)}, lastACLs{}, &Page{}
	t.outer = r.outer(t.root)
	above := append([]string{r.top(t.root)}, t.outer...) // the highest is last
	var found []Entry
	_, end := q.Zxids()
	// The ACLs need all changes, whatever their session and time.
	all := past.Query{Path: above[len(above)-1], Since: since, Until: past.AtZxid(end), Contiguous: true}
	err := r.files.History(ctx, all, r.Clients, func(c past.Change, by past.Author) error {
		inRoot := tree.Contains(t.root, c.Path)
		if !inRoot && !slices.Contains(above, c.Path) {
			return nil
		}
		last.note(c)
		if !q.HasPoint(c.Point) && t.acls == nil {
			return nil
		}
		seen, err := t.note(ctx, c)
		if errors.Is(err, past.ErrNotCovered) {
			r.files.Warnf("some old changes are not shown, because no snapshot has the ACLs of their time")
		} else if err != nil {
			return err
		}
		if seen != readable || !q.HasPoint(c.Point) || !q.HasSession(c.Session) {
			return nil
		}
		if !inRoot || !filter.hasChange(c.Op, r.rel(c.Path)) {
			return nil
		}
		if filter.Complete != nil {
			by = filter.Complete(c, by)
		}
		e := Entry{c, by, len(c.Data), t.isEphemeral}
		if !filter.hasAuthor(e) {
			return nil
		}
		if n := len(found); n >= 2*maxCandidates && found[n-1].Zxid != c.Zxid {
			page.Older = found[n-maxCandidates].Zxid
			found = slices.DeleteFunc(found, func(e Entry) bool { return e.Zxid < page.Older })
		}
		e.Data, e.ACL = nil, nil
		found = append(found, e)
		return nil
	}, func(g past.Gap) error {
		t.acls = nil
		if g.After.Zxid != 0 || !q.Since.IsLatest() { // all logs begin somewhere
			page.Gaps = append(page.Gaps, g)
		}
		return nil
	})
	if err != nil && !errors.Is(err, past.ErrIncomplete) {
		return nil, err
	}
	found, err = t.dropUnshared(ctx, found)
	if err != nil {
		return nil, err
	}
	slices.Reverse(found)
	return page, r.fill(ctx, page, t.root, found, last, end, limits)
}

// fill gives page the first entries that the session may read now. last has the changes up to end.
func (r *Reader) fill(ctx context.Context, page *Page, root string, found []Entry,
	last lastACLs, end proto.Zxid, limits Limits) error {
	refused, transactions := map[string]bool{}, 0
	for part := range slices.Chunk(found, min(limits.Changes, limits.Transactions)) {
		var paths []string
		for _, e := range part {
			paths = append(paths, line(root, e.Path)...)
		}
		if err := r.askServer(ctx, refused, paths...); err != nil {
			return err
		}
		if end != storage.Latest && !r.survived(ctx, end, paths...) {
			if err := r.noteLater(ctx, last, root, end); err != nil {
				return err
			}
			end = storage.Latest
		}
		for _, e := range part {
			if r.refusedNow(refused, last, root, e.Change) {
				continue
			}
			if n := len(page.Entries); n == 0 || page.Entries[n-1].Zxid != e.Zxid {
				if n >= limits.Changes || transactions >= limits.Transactions {
					page.Older = page.Entries[n-1].Zxid
					return nil
				}
				transactions++
			}
			e.Path = r.rel(e.Path)
			page.Entries = append(page.Entries, e)
		}
	}
	return nil
}
