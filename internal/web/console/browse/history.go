// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	changes "paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

func (r request) history() (*visible.Reader, error) {
	return r.History(r.client)
}

// at returns the moment of the parameter "at", and a reader for it.
func (r request) at() (past.Moment, *visible.Reader, error) {
	m, err := moment(r.Call, "at", r.Query("at"))
	if err != nil {
		return m, nil, err
	}
	history, err := r.history()
	return m, history, err
}

// A selection is a past.Query as text.
type selection struct {
	Path    string `json:"path"`
	Since   string `json:"since"`
	Until   string `json:"until"`
	Session string `json:"session"`
}

func (s selection) parse(r request) (past.Query, error) {
	since, err1 := moment(r.Call, "since", s.Since)
	until, err2 := moment(r.Call, "until", s.Until)
	q := past.Query{Path: s.Path, Since: since, Until: until}
	if s.Session != "" && q.SetSession(s.Session) != nil {
		return q, api.BadRequest("session must be an id such as 0x1000a2b")
	}
	if err := cmp.Or(err1, err2); err != nil {
		return q, err
	}
	return q, badRequest(q.Check())
}

type historyPage struct {
	Changes        []historyEntry `json:"changes"`
	Older          string         `json:"older,omitempty"`
	Warnings       []string       `json:"warnings"`
	UnknownAuthors string         `json:"unknownAuthors,omitempty"`
}

type historyEntry struct {
	point
	Op        string `json:"op"`
	Path      string `json:"path"`
	Label     string `json:"label"`
	Size      int    `json:"size"`
	Cause     string `json:"cause,omitempty"`
	Ephemeral bool   `json:"ephemeral,omitempty"`
	// EndedBy is set if the cause is the end of a session.
	EndedBy string `json:"endedBy,omitempty"`
	author
}

type author struct {
	Session string `json:"session,omitempty"`
	User    string `json:"user,omitempty"`
	Address string `json:"address,omitempty"`

	Login        string `json:"login,omitempty"`
	LoginAddress string `json:"loginAddress,omitempty"`
}

func authorOf(session int64, by past.Author) author {
	a := author{User: by.User, Address: by.Address, Login: by.Caller.Login, LoginAddress: by.Caller.Address}
	if session != 0 {
		a.Session = proto.SessionID(session).String()
	}
	return a
}

// filter reads the parameters that narrow a list by kind, author and path.
func (r request) filter() (visible.Filter, error) {
	query := r.R.URL.Query()
	f := visible.Filter{Author: query.Get("author"), Hidden: query["hide"], Complete: r.authors()}
	for _, op := range query["op"] {
		if !slices.Contains([]changes.Op{changes.Create, changes.SetData, changes.SetACL, changes.Delete}, changes.Op(op)) {
			return f, api.BadRequest("op must be create, setData, setACL or delete")
		}
		f.Ops = append(f.Ops, changes.Op(op))
	}
	for _, hidden := range f.Hidden {
		if err := zk.CheckPath(hidden); err != nil {
			return f, api.BadRequest("hide: %v", err)
		}
	}
	return f, nil
}

// authors returns a function that adds to an author the login of a write through this console. If no log
// names a session, as at another member than that of --from, it takes the address of its present connection.
func (r request) authors() func(past.Change, past.Author) past.Author {
	connected := sync.OnceValue(func() map[string]members.Seat {
		seats, _, _ := r.seats() // without an answer the authors stay session ids
		return seats
	})
	return func(c past.Change, a past.Author) past.Author {
		if caller, ok := r.Writes.Caller(c.Session, c.Zxid); ok {
			a.Caller = caller
		}
		if c.Session != 0 && !a.IsKnown() {
			a.Address = connected()[proto.SessionID(c.Session).String()].Client
		}
		return a
	}
}

func listHistory(r request, root string) error {
	q, err1 := selection{root, r.Query("since"), r.Query("until"), r.Query("session")}.parse(r)
	limit, err2 := r.Int("limit", 100, 1, 1000)
	transactions, err3 := r.Int("transactions", limit, 1, 1000)
	filter, err4 := r.filter()
	history, err5 := r.history()
	if err := cmp.Or(err1, err2, err3, err4, err5); err != nil {
		return err
	}
	found, err := history.List(r.Context(), q, filter, visible.Limits{Changes: limit, Transactions: transactions})
	if err != nil {
		return err
	}
	page := historyPage{Changes: []historyEntry{}, Warnings: history.Warnings}
	for _, e := range found.Entries {
		entry := historyEntry{
			point: pointOf(e.Point), Op: string(e.Op), Path: e.Path, Label: value.Label(path.Base(e.Path)), Size: e.Size, Cause: e.Cause(),
			Ephemeral: e.Ephemeral, EndedBy: e.EndedBy(),
			author: authorOf(e.Session, e.Author),
		}
		page.Changes = append(page.Changes, entry)
	}
	for _, text := range page.Warnings {
		if strings.HasPrefix(text, past.UnknownAuthors) {
			page.UnknownAuthors = text
		}
	}
	for _, g := range found.Gaps {
		page.Warnings = append(page.Warnings, fmt.Sprintf("the transaction logs lack the changes between %s and %s",
			g.After, g.Before))
	}
	if found.Older != 0 {
		page.Older = past.AtZxid(found.Older).Before().String()
	}
	return r.JSON(page)
}

func showChange(r request, at string) error {
	z, err := past.ParseZxid(r.Query("zxid"))
	if err != nil {
		return api.BadRequest("zxid: %v", err)
	}
	view, err1 := r.view()
	history, err2 := r.history()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	before, after, err := history.Change(r.Context(), at, z)
	if err != nil {
		return err
	}
	if before == nil && after == nil {
		return &zk.Error{Op: "getData", Path: at, Code: zk.ErrNoNode}
	}
	a, b := cmp.Or(before, new(past.Znode)), cmp.Or(after, new(past.Znode))
	indent, err := r.Bool("indent")
	if err != nil {
		return err
	}
	compare := value.Compare
	if indent {
		compare = value.CompareIndented
	}
	diff := compare(value.Open(a.Data, view), value.Open(b.Data, view))
	if before == nil && len(b.Data) == 0 || after == nil {
		diff.Note = "" // it would call the missing value null
	}
	return r.JSON(map[string]value.Diff{"value": diff, "acl": compareACLs(a.ACL, b.ACL)})
}
