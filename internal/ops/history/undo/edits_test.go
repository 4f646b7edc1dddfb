// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"errors"
	"testing"

	"paddock/internal/ops/history/past"
	"paddock/zk"
)

func (s *site) changed(q past.Query) *Target {
	s.Helper()
	target, err := Find(s.ctx, s.files(), q, Kinds{Values: true})
	s.must(err)
	return target
}

func TestValuesAreTakenBack(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		twice, null, gone, again, fresh := s.root+"/twice", s.root+"/null", s.root+"/gone", s.root+"/again", s.root+"/fresh"
		s.do(create(twice, "good"), zk.CreateOp(null, nil, zk.OpenACL, 0), create(gone, "good"), create(again, "good"))
		q := past.Query{Path: s.root, Since: s.now()}
		if _, err := Find(s.ctx, s.files(), q, Kinds{Values: true}); !errors.Is(err, ErrNothingChanged) {
			t.Errorf("without changes: %v", err)
		}
		s.do(set(twice, "bad"), set(twice, "worse"), set(null, ""), set(gone, "bad"), remove(gone), remove(again), create(again, "bad"))
		_, err := s.c.Multi(s.ctx, create(fresh, "unseen"), set(fresh, "first"))
		s.must(err)
		_, err = s.c.SetACL(s.ctx, twice, own(zk.PermAll), zk.AnyVersion)
		s.must(err)

		for range 2 { // the second run writes nothing
			s.apply(s.changed(q), Options{})
			s.expect(twice, "good", 3)
			s.expect(gone, "good", 1)
			s.expect(again, "good", 1)
			s.expect(fresh, "first", 1)
		}
		if got := s.do(zk.GetOp(null)); got.Data != nil {
			t.Errorf("%s has %q, want null", null, got.Data)
		}
		if got := s.do(zk.GetOp(twice)); got.Stat.Aversion != 1 {
			t.Errorf("the ACL has the version %d, want it untouched", got.Stat.Aversion)
		}
	})
}

func TestChangesOfOthersStay(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		colleague := *s
		colleague.c = s.connect("")
		between, after, removed := s.root+"/between", s.root+"/after", s.root+"/removed"
		s.do(create(between, "old"), create(after, "old"), create(removed, "old"))
		q := past.Query{Path: s.root, Since: s.now(), Who: only(s)}
		s.do(set(between, "mine"), set(after, "mine"), set(removed, "mine"))
		colleague.do(set(between, "theirs"), set(after, "theirs"), remove(removed))
		s.do(set(between, "mine again"))

		s.apply(s.changed(q), Options{}, left(ValueChanged, after), left(InPart, between), left(DeletedLater, removed))
		s.expect(between, "theirs", 4)
		s.expect(after, "theirs", 2)
		s.expectChildren(s.root, "after", "between")
	})
}

func TestAMergeSaysIfASelectedChangeStays(t *testing.T) {
	s := newSite(t)
	colleague := *s
	colleague.c = s.connect("")
	whole, part := s.root+"/whole", s.root+"/part"
	s.do(create(whole, `{"a":0,"b":0,"c":0}`), create(part, `{"a":0,"b":0,"c":0}`))
	q := past.Query{Path: s.root, Since: s.now(), Who: only(s)}
	s.do(set(whole, `{"a":1,"b":0,"c":0}`), set(part, `{"a":1,"b":0,"c":0}`))
	colleague.do(set(whole, `{"a":1,"b":1,"c":0}`), set(part, `{"a":1,"b":1,"c":0}`))
	s.do(set(part, `{"a":1,"b":1,"c":1}`))
	colleague.do(set(part, `{"a":1,"b":2,"c":1}`))

	s.apply(s.changed(q), Options{Merge: true}, left(InPart, part), left(Merged, whole))
	s.expect(whole, `{"a":0,"b":1,"c":0}`, 3)
	s.expect(part, `{"a":1,"b":2,"c":0}`, 5)
}

func TestValueChangesDuringUndo(t *testing.T) {
	onAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		a := s.root + "/a"
		s.do(create(a, "good"))
		q := past.Query{Path: a, Since: s.now()}
		s.do(set(a, "bad"))
		target := s.changed(q)
		p := s.plan(target, Options{})
		s.do(set(a, "fixed by hand"))
		s.expectError(p.Apply(s.ctx), "another client changed it")
		s.do(remove(a))
		s.apply(target, Options{}, left(DeletedLater, a))
	})
}
