// SPDX-License-Identifier: Apache-2.0

package visible

import (
	"slices"
	"strings"

	"paddock/internal/data/change"
	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A Filter narrows a list beyond its query. An empty field lets every change pass.
type Filter struct {
	Ops    []change.Op
	Author string   // a part of a login, a user, an address or a session id, in any case; in double quotes, all of one
	Hidden []string // subtrees to leave out

	// Complete adds to an author what the logs lack. It may be nil.
	Complete func(past.Change, past.Author) past.Author
}

func (f *Filter) hasChange(op change.Op, path string) bool {
	leftOut := slices.ContainsFunc(f.Hidden, func(root string) bool { return tree.Contains(root, path) })
	return !leftOut && (len(f.Ops) == 0 || slices.Contains(f.Ops, op))
}

func (f *Filter) hasAuthor(e Entry) bool {
	if f.Author == "" {
		return true
	}
	a := e.Author
	names := []string{a.Caller.Login, a.Caller.Address, a.User, a.Address, proto.SessionID(e.Session).String()}
	if whole, quoted := strings.CutPrefix(f.Author, `"`); quoted {
		return slices.Contains(names, strings.TrimSuffix(whole, `"`))
	}
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(strings.ToLower(name), strings.ToLower(f.Author)) })
}
