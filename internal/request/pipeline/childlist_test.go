// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/jute"
	"paddock/proto"
)

// forLongLists runs a test with a list that responses copy, and with one that they refer to.
func forLongLists(t *testing.T, test func(t *testing.T, children []string)) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would drop a stale list
	for name, padding := range map[string]int{"copied": 0, "referenced": reply.Small / query.LongList} {
		var children []string
		for i := range query.LongList + 2 {
			children = append(children, fmt.Sprintf("a%04d%s", i, strings.Repeat("-", padding)))
		}
		t.Run(name, func(t *testing.T) { test(t, children) })
	}
}

func createChildren(children []string) (s steps) {
	for _, name := range children {
		s = append(s, mk("/dir/"+name, 0))
	}
	return s
}

// renamed returns other names of the same lengths.
func renamed(children []string) (others []string) {
	for _, name := range children {
		others = append(others, "b"+name[1:])
	}
	return others
}

// expectChildren lists /dir often enough to share the list, with and without its stat.
func (w *peer) expectChildren(t *testing.T, when string, want []string) {
	t.Helper()
	stat := w.ask(proto.OpExists, &proto.PathWatch{Path: "/dir"}).body
	list := jute.Marshal(&proto.Names{Names: want})
	for i := range 4 {
		op, wantBody := proto.OpGetChildren, list
		if i%2 == 1 {
			op, wantBody = proto.OpGetChildren2, slices.Concat(list, stat)
		}
		if a := w.ask(op, &proto.PathWatch{Path: "/dir"}); a.code != proto.OK || !slices.Equal(a.body, wantBody) {
			t.Fatalf("%s, read %d: %v, %.40q, want %.40q", when, i, a.code, a.body, wantBody)
		}
	}
}

func TestSharedListFollowsWrites(t *testing.T) {
	forLongLists(t, func(t *testing.T, children []string) {
		r := newRig(t, nil)
		writer, reader := r.connect(), r.connect()
		first, rest, others := children[0], children[1:], renamed(children)
		var recreate steps
		for _, name := range children {
			recreate = append(recreate, rm("/dir/"+name, -1))
		}
		recreate = slices.Concat(recreate, steps{rm("/dir", -1), mk("/dir", 0)}, createChildren(others))
		for _, c := range []struct {
			name  string
			multi steps
			want  []string
		}{
			{"created", append(steps{mk("/dir", 0)}, createChildren(children)...), children},
			{"a delete", steps{rm("/dir/"+first, -1)}, rest},
			{"a create", steps{mk("/dir/"+first, 0)}, slices.Concat(rest, []string{first})},
			{"a failed multi", steps{rm("/dir/"+first, -1), check("/dir", 9)}, slices.Concat(rest, []string{first})},
			{"only the stat changes", steps{set("/dir", "new", -1)}, slices.Concat(rest, []string{first})},
			{"the parent is recreated", recreate, others},
			{"a child is replaced", steps{rm("/dir/"+others[0], -1), mk("/dir/"+first, 0)},
				slices.Concat(others[1:], []string{first})},
		} {
			writer.ask(proto.OpMulti, c.multi)
			reader.expectChildren(t, c.name, c.want)
		}
	})
}

func TestSharedListChecksEachReader(t *testing.T) {
	forLongLists(t, func(t *testing.T, children []string) {
		r := newRig(t, nil)
		owner, stranger := r.connect(), r.connect()
		owner.ask(proto.OpMulti, append(steps{mk("/dir", 0)}, createChildren(children)...))
		stranger.expectChildren(t, "while it is open", children)
		owner.send(proto.OpAuth, &proto.Auth{Scheme: "digest", Auth: []byte("owner:secret")})
		onlyOwner := []proto.ACL{{Perms: proto.PermAll, Scheme: "auth"}}
		owner.ask(proto.OpSetACL, &proto.SetACL{Path: "/dir", ACL: onlyOwner, Version: -1})
		owner.expectChildren(t, "as the owner", children)
		a := stranger.ask(proto.OpGetChildren, &proto.PathWatch{Path: "/dir"})
		if a.code != proto.ErrNoAuth || len(a.body) > 0 {
			t.Errorf("a stranger gets %v and %d bytes", a.code, len(a.body))
		}
	})
}

// A restore, or a snapshot from a leader with another history, can repeat every zxid and stat with other names.
func TestSharedListEndsWithItsTree(t *testing.T) {
	for name, fuzzy := range map[string]bool{"restore": false, "sync from a leader": true} {
		t.Run(name, func(t *testing.T) {
			forLongLists(t, func(t *testing.T, children []string) {
				r := newRig(t, nil)
				w := r.connect() // at zxid 1, so it stays connected
				for _, names := range [][]string{children, renamed(children)} {
					if err := r.p.Restore(loaderOf(names, w.c.session.ID()), fuzzy); err != nil {
						t.Fatal(err)
					}
					w.expectChildren(t, "after the load", names)
				}
			})
		})
	}
}

// loaderOf loads a tree with these children of /dir, at zxid 1.
func loaderOf(children []string, session int64) func(*tree.Loader) error {
	paths := []string{"", "/dir"}
	for _, name := range children {
		paths = append(paths, "/dir/"+name)
	}
	return func(l *tree.Loader) error {
		l.LoadSession(session, 30_000)
		stat := proto.StatPersisted{Czxid: 1, Mzxid: 1, Pzxid: 1}
		for _, path := range paths {
			if err := l.LoadNode([]byte(path), nil, -1, &stat); err != nil {
				return err
			}
		}
		return l.LoadDone(1)
	}
}
