// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/zk"
)

func ephemeral(path string) zk.Op { return zk.CreateOp(path, nil, zk.OpenACL, zk.Ephemeral) }

// anonymous returns the site with a new session that has no login.
func (s *site) anonymous() *site {
	other := *s
	other.c = s.connect("")
	return &other
}

// row describes the site's session for expectSessions.
func (s *site) row(deleted, set, ephemerals int, where string) string {
	return fmt.Sprintln(s.c.SessionID(), deleted, set, ephemerals, where)
}

func (s *site) expectSessions(list []Session, want ...string) {
	s.Helper()
	var got []string
	for _, e := range list {
		got = append(got, fmt.Sprintln(e.ID, e.Deleted, e.Set, e.Ephemeral, strings.ReplaceAll(e.Where(), s.root, "")))
	}
	if !slices.Equal(got, want) {
		s.Errorf("sessions %q, want %q", got, want)
	}
}

func TestSessionsOfAnUndo(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r, app, editor := s.root, s.anonymous(), s.anonymous()
		s.do(create(r+"/a", ""), create(r+"/a/b", ""), create(r+"/jobs", "old"))
		q := past.Query{Path: r, Since: s.now()}
		for _, name := range []string{"/jobs/1", "/jobs/1", "/jobs/2", "/jobs/3", "/z"} {
			app.do(create(r+name, ""), remove(r+name))
		}
		editor.do(set(r+"/jobs", "new"))
		s.do(remove(r + "/a/b"))
		first := s.c.LastZxid()
		s.do(remove(r + "/a"))

		list := s.deleted(r, q.Since).Sessions()
		s.expectSessions(list, app.row(5, 0, 0, "/z, /jobs/1, /jobs/2 and 1 more"), s.row(2, 0, 0, "/a"))
		if got := list[1]; got.First.Zxid != first || got.Last.Zxid != s.c.LastZxid() {
			t.Errorf("the deletions span %s to %s, want %s to %s", got.First, got.Last, first, s.c.LastZxid())
		}

		editor.do(create(r+"/jobs/4", ""))
		worker := s.anonymous()
		worker.do(remove(r + "/jobs/4"))
		list = s.deleted(r, q.Since).Sessions()
		SortByDepth(list)
		s.expectSessions(list, s.row(2, 0, 0, "/a"), app.row(5, 0, 0, "/z, /jobs/1, /jobs/2 and 1 more"), worker.row(1, 0, 0, "/jobs/4"))

		q.Who = only(editor, s)
		target, err := Find(s.ctx, s.files(), q, Kinds{Values: true})
		s.must(err)
		s.expectSessions(target.Sessions(), s.row(2, 0, 0, "/a"), editor.row(0, 1, 0, "/jobs"))
		s.apply(target, Options{})
		s.expectChildren(r, "a", "jobs")
		s.expect(r+"/jobs", "old", 2)
	})
}

func TestLostEphemerals(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r, app, ended := s.root, s.anonymous(), s.anonymous()
		app.do(ephemeral(r + "/old"))
		q := past.Query{Path: r, Since: s.now()}
		app.do(ephemeral(r+"/new"), ephemeral(r+"/released"), remove(r+"/released"), ephemeral(r+"/late"))
		ended.do(ephemeral(r + "/ended"))
		s.must(ended.c.Close())
		s.do(remove(r+"/old"), remove(r+"/new"))
		q.Until = s.now()
		s.do(remove(r + "/late"))

		target, err := Find(s.ctx, s.files(), q, Kinds{})
		if !errors.Is(err, ErrNothingDeleted) {
			t.Fatal(err)
		}
		s.expectSessions(target.LostEphemerals(), app.row(0, 0, 2, "/new, /old"))
		s.expectSessions(s.at(r, q.Until).LostEphemerals(), app.row(0, 0, 1, "/late"))

		q.Who = only(app)
		target, _ = Find(s.ctx, s.files(), q, Kinds{})
		s.expectSessions(target.LostEphemerals())
	})
}

func TestRollbackFindsRunningSessions(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r, app, before := s.root, s.anonymous(), s.now()
		s.do(zk.CreateOp(r+"/closed", nil, own(zk.PermAll), 0))
		app.do(create(r+"/new", ""), ephemeral(r+"/new/leader"))
		for _, c := range []struct {
			by      *site
			keepNew bool
			note    string
		}{
			{s, false, r + "/new, are kept"},
			{app, true, "is incomplete"},
		} {
			p := c.by.plan(s.at(r, before), Options{KeepNew: c.keepNew})
			s.expectSessions(p.Running(), app.row(0, 0, 1, "/new/leader"))
			if len(p.Notes) != 1 || !strings.Contains(p.Notes[0], c.note) {
				t.Errorf("notes %q, want %q", p.Notes, c.note)
			}
		}
	})
}

func TestRestrictHidesChangesUnderAnEarlierACL(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		r, since := s.root, s.now()
		unreadable := slices.Clone(zk.OpenACL)
		unreadable[0].Perms = zk.PermWrite
		s.do(zk.CreateOp(r+"/reused", nil, unreadable, 0), remove(r+"/reused"))
		s.do(create(r+"/reused", ""), remove(r+"/reused"))
		s.do(create(r+"/open", ""), remove(r+"/open"))

		target := s.deleted(r, since)
		_, err := target.Restrict(func(_ string, acl []zk.ACL) bool { return !slices.Equal(acl, unreadable) })
		s.must(err)
		s.expectSessions(target.Sessions(), s.row(1, 0, 0, "/open"))
	})
}
