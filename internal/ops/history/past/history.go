// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paddock/internal/observe/audit"
)

// ErrIncomplete means that History has done its work, and has met a gap in the range.
var ErrIncomplete = errors.New("the logs lack a part of this history: try another member or a backup")

// restoreError is ErrIncomplete where each gap is a restore, of which no other member knows more.
type restoreError struct{}

func (restoreError) Error() string {
	return "a restore replaced the tree within the requested range, " +
		"and the changes that it made are not in any transaction log"
}
func (restoreError) Unwrap() error { return ErrIncomplete }

// An Author is who has made a Change.
type Author struct {
	audit.Client              // zero if no log names it
	Server       uint64       // the id of the server that opened the session
	Caller       audit.Caller // for whom a console has made the change, if its write log is read
}

// IsKnown reports whether any log names the author.
func (a Author) IsKnown() bool { return a.Client != audit.Client{} || a.Caller != audit.Caller{} }

// UnknownAuthors begins the warning of History that no log names some authors.
const UnknownAuthors = "the clients of some sessions are unknown"

// History is like Changes, and names the authors. It reads the server's own logs of clients,
// and the files or data directories in clientLogs.
func (f *Files) History(ctx context.Context, q Query, clientLogs []string, each func(Change, Author) error, gap func(Gap) error) error {
	authors, err := f.Authors(ctx, clientLogs)
	if err != nil {
		return err
	}
	unnamed := map[uint64]bool{}
	var incomplete error
	q.typed = true
	err = f.Changes(ctx, q, func(c Change) error {
		a := authors(c.Session, c.Zxid)
		if c.Session != 0 && !a.IsKnown() {
			unnamed[a.Server] = true
		}
		if !q.HasClient(a) {
			return nil
		}
		return each(c, a)
	}, func(g Gap) error {
		switch {
		case g.After.Zxid == 0 && q.Since.IsLatest():
			// All logs begin somewhere. That is a finding only if the user has asked for more.
		case !g.Restore:
			incomplete = ErrIncomplete
		case incomplete == nil:
			incomplete = restoreError{}
		}
		return gap(g)
	})
	if err == nil && len(unnamed) > 0 {
		var names []string
		for _, id := range slices.Sorted(maps.Keys(unnamed)) {
			names = append(names, fmt.Sprint("server ", id))
		}
		f.Warnf(UnknownAuthors+": set --clients to the dataDir/.paddock.clients* files, "+
			"audit log or server log of %s, where the sessions were created", strings.Join(names, " and "))
	}
	return cmp.Or(err, incomplete)
}
