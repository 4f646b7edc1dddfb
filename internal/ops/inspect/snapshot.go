// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/memlimit"
	"paddock/proto"
)

// state is the tree of a snapshot file, or of a directory's snapshot and logs.
type state struct {
	tree.View
	tree    *tree.Tree
	hasLogs bool
	partial bool  // the tree holds the part of a file before its damage
	flaw    error // why the tree is not to be trusted, though a server would start with it
}

// load reads a source. The caller closes the result, even after an error.
func (t *Tool) load(name string) (*state, error) {
	s := &state{tree: tree.New()}
	defer func() { s.View = s.tree.View(0) }()
	src, err := open(name)
	if err != nil {
		return s, err
	}
	rec, differs, err := treefile.Inspect(src, t.At.orLatest(), s.tree, new(memlimit.Guard))
	if err != nil {
		s.partial = src.IsFile() && !t.At.set && s.tree.Shows() > 0 && err != memlimit.ErrLow
		return s, err
	}
	for _, f := range rec.Skipped {
		t.warn("%s can't be read; an older snapshot and the logs make up for it", f.Path)
	}
	if logs, _ := src.Logs(); len(logs) == 0 { // Inspect has reported any error
		t.warn("%v", noLogs(name))
	} else {
		s.hasLogs = !src.IsFile()
	}
	switch shows := max(rec.ContentZxid, s.tree.Shows()); {
	case src.IsFile() && shows > rec.LastZxid: // a fuzzy snapshot matches no digest without its log
	case differs != nil:
		s.flaw = fmt.Errorf("%s: the tree differs from what its digest says %v", name, differs)
	case shows > rec.LastZxid:
		s.flaw = fmt.Errorf("%s shows transactions up to %s, but the logs end at %s", rec.Snapshot, shows, rec.LastZxid)
	}
	return s, nil
}

// loadAnyway is like load, and warns of a flaw.
func (t *Tool) loadAnyway(name string) (*state, error) {
	s, err := t.load(name)
	if s.flaw != nil {
		t.warn("%v", s.flaw)
	}
	return s, err
}

func (s *state) close() {
	s.View.Close()
	s.tree.Close()
}

func (s *state) summary(first ...any) []any {
	return append(first, "zxid", s.Zxid().String(), "znodes", s.Nodes(), "sessions", len(s.Sessions()),
		"digest", fmt.Sprintf("%#x", s.Digest()))
}

// paths returns the paths of the znodes that pass the filter.
func (s *state) paths(f *Filter) (paths []string) {
	for todo := []tree.Ref{s.Find(f.path)}; len(todo) > 0 && todo[0] != 0; todo = todo[1:] {
		if st := s.Stat(todo[0]); f.hasChange(st.Mzxid, st.Mtime, st.EphemeralOwner) {
			paths = append(paths, "/"+strings.TrimPrefix(s.Path(todo[0]), "/"))
		}
		s.Children(todo[0], func(r tree.Ref) { todo = append(todo, r) })
	}
	return paths
}

// selected returns the paths and sessions that pass the filter in any of the states, in order.
func (f *Filter) selected(states ...*state) (paths []string, sessions []int64) {
	for _, s := range states {
		paths = append(paths, s.paths(f)...)
		sessions = slices.AppendSeq(sessions, maps.Keys(s.Sessions()))
	}
	sessions = slices.DeleteFunc(sessions, func(id int64) bool { return !f.hasOpenSession(id) })
	slices.Sort(paths)
	slices.Sort(sessions)
	return slices.Compact(paths), slices.Compact(sessions)
}

// PrintSnapshot prints the znodes and sessions of a source.
func (t *Tool) PrintSnapshot(sources []string) error {
	s, damage := t.loadAnyway(sources[0])
	defer s.close()
	if damage != nil && !s.partial {
		return damage
	}
	paths, sessions := t.selected(s)
	for _, path := range paths {
		if err := t.printZnode(s, path); err != nil {
			return err
		}
	}
	for _, id := range sessions {
		t.printSession(s, id)
	}
	return damage
}

// printZnode prints a znode, if it exists, with the stat that clients see.
func (t *Tool) printZnode(s *state, path string, first ...any) error {
	r := s.Find(path)
	if r == 0 {
		return nil
	}
	fields := slices.Concat(first, []any{"type", "znode", "path", path}, ZnodeFields(s.View, r))
	return t.print(t.withData(s.Data(r), fields...)...)
}

// ZnodeFields returns a znode's stat, ACL and kind, for a Printer.
func ZnodeFields(v tree.View, r tree.Ref) []any {
	st := v.Stat(r)
	fields := []any{"czxid", st.Czxid.String(), "mzxid", st.Mzxid.String(),
		"pzxid", st.Pzxid.String(), "ctime", Stamp(st.Ctime), "mtime", Stamp(st.Mtime), "version", st.Version,
		"cversion", st.Cversion, "aversion", st.Aversion, "children", st.NumChildren, "acl", ACLList(v.ACL(r))}
	owner := v.Persisted(r).EphemeralOwner
	switch ttl, hasTTL := proto.OwnerTTL(owner); {
	case hasTTL:
		fields = append(fields, "ttl", ttl)
	case owner == proto.ContainerOwner:
		fields = append(fields, "container", true)
	case owner != 0:
		fields = append(fields, "session", sessionID(owner))
	}
	return fields
}

func (t *Tool) printSession(s *state, id int64, first ...any) {
	if timeout, ok := s.HasSession(id); ok {
		t.print(append(first, "type", "session", "session", sessionID(id), "timeout", timeout, "ephemerals", s.NumEphemerals(id))...)
	}
}

// CompareSnapshots prints the znodes and sessions in which two sources differ.
func (t *Tool) CompareSnapshots(sources []string) error {
	left, err := t.loadAnyway(sources[0])
	defer left.close()
	if err != nil {
		return err
	}
	right, err := t.loadAnyway(sources[1])
	defer right.close()
	if err != nil {
		return err
	}
	paths, sessions := t.selected(left, right)
	different := 0
	for _, path := range paths {
		if !sameZnode(left, right, path) {
			different++
			t.printZnode(left, path, "side", "left")
			t.printZnode(right, path, "side", "right")
		}
	}
	for _, id := range sessions {
		a, inLeft := left.HasSession(id)
		if b, inRight := right.HasSession(id); a != b || inLeft != inRight {
			different++
			t.printSession(left, id, "side", "left")
			t.printSession(right, id, "side", "right")
		}
	}
	return t.comparison(len(paths)+len(sessions)-different, different)
}

func sameZnode(left, right *state, path string) bool {
	a, b := left.Find(path), right.Find(path)
	if a == 0 || b == 0 {
		return false
	}
	// Each member stamps the config znode by itself.
	sameStat := path == proto.ConfigPath || left.Persisted(a) == right.Persisted(b)
	x, y := left.Data(a), right.Data(b)
	return sameStat && bytes.Equal(x, y) && (x == nil) == (y == nil) && slices.Equal(left.ACL(a), right.ACL(b))
}
