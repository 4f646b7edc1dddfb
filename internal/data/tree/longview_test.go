// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// shown is what a long view is to go on showing of one znode.
type shown struct {
	ref      Ref
	path     string
	stat     proto.Stat
	data     []byte   // as AppendData has it
	children []byte   // as AppendChildren has it
	each     []string // what Children tells of each child
}

func look(v View) (all []shown) {
	v.t.walk(rootRef, func(r Ref) {
		c := jute.Encoder(nil)
		data := slices.Clone(v.Data(r))
		c.Buffer(&data)
		var each []string
		for k := range v.EachChild(r) {
			each = append(each, fmt.Sprint(Child{k, v.Name(k), v.Data(k), v.Stat(k), v.ACL(k)}))
		}
		all = append(all, shown{r, v.Path(r), v.Stat(r), c.Bytes(), v.AppendChildren(nil, r), each})
	})
	return all
}

// check asks the long view for all that was shown when it was opened.
func (s *shown) check(m *LongView) error {
	stat, ok := m.Stat(s.ref)
	if !ok || stat != s.stat {
		return fmt.Errorf("%s: stat %+v, %t, want %+v", s.path, stat, ok, s.stat)
	}
	if data, ok := m.AppendData(nil, s.ref); !ok || !bytes.Equal(data, s.data) {
		return fmt.Errorf("%s: data %q, %t, want %q", s.path, data, ok, s.data)
	}
	if names, ok := m.AppendChildren(nil, s.ref); !ok || !bytes.Equal(names, s.children) {
		return fmt.Errorf("%s: children %q, %t, want %q", s.path, names, ok, s.children)
	}
	var each []string
	if !m.Children(s.ref, func(c *Child) bool { each = append(each, fmt.Sprint(*c)); return true }) || !slices.Equal(each, s.each) {
		return fmt.Errorf("%s: its children are %s, want %s", s.path, each, s.each)
	}
	if c, ok := m.Find(s.path); !ok || c.Ref != s.ref || c.Stat != s.stat {
		return fmt.Errorf("%s: found %+v, %t", s.path, c, ok)
	}
	if p, ok := m.Paths([]Ref{s.ref}); !ok || p[0] != s.path {
		return fmt.Errorf("%s: path %q, %t", s.path, p, ok)
	}
	return nil
}

// TestLongViewStays: a long view shows the same however the tree changes meanwhile,
// also between the pieces of one read, and what it kept goes with it.
func TestLongViewStays(t *testing.T) {
	const txns = 400
	longViews := testutil.Sample(20, 60)
	tr, h := New(), newHistory(7, 6, 3)
	defer tr.Close()
	for range 300 {
		applyAll(tr, h.settled(150))
	}
	next := make(chan *proto.Txn, txns)
	done := make(chan struct{})
	go func() { // the writer
		defer close(done)
		for txn := range next {
			applyAll(tr, txn)
			shuffle(tr, uint64(txn.Zxid))
		}
	}()
	var open []*LongView
	var want [][]shown
	for i := range longViews {
		v := tr.View(uint32(i))
		open, want = append(open, v.LongView()), append(want, look(v))
		v.Close()
		open[len(open)-1].piece = 2
		for range txns / 10 {
			next <- h.settled(150)
		}
		for len(open) > i%4+1 { // one of those that are open, in no order
			k := i % len(open)
			for _, s := range want[k] {
				if err := s.check(open[k]); err != nil {
					t.Fatalf("long view %d at %s: %v", k, open[k].Zxid, err)
				}
			}
			now := tr.View(0)
			later := look(now)
			now.Close()
			for _, s := range later {
				existed := slices.ContainsFunc(want[k], func(was shown) bool { return was.path == s.path })
				if c, _ := open[k].Find(s.path); (c.Ref != 0) != existed {
					t.Fatalf("long view %d finds %+v at %s", k, c, s.path)
				}
			}
			open[k].Close()
			open, want = slices.Delete(open, k, k+1), slices.Delete(want, k, k+1)
		}
	}
	for _, m := range open {
		m.Close()
	}
	close(next)
	<-done
	for range 1000 {
		tr.Write(nil).Close()
	}
	if p := &tr.past; len(p.open)+len(p.changes)+len(p.latest)+len(p.blocks) > 0 {
		t.Errorf("%d long views, %d changes of %d znodes and %d blocks are left", len(p.open), len(p.changes), len(p.latest), len(p.blocks))
	}
	same(t, "in the end", treeFacts(tr), h.m.facts())
}

// TestLongViewOfAnotherTree: a long view ends with the tree that it is of.
func TestLongViewOfAnotherTree(t *testing.T) {
	for name, end := range map[string]func(*Tree){
		"loaded anew": func(tr *Tree) {
			l := tr.Load()
			l.Reset()
			if err := l.LoadNode(nil, nil, -1, &proto.StatPersisted{}); err != nil {
				t.Fatal(err)
			}
			if err := l.LoadDone(1); err != nil {
				t.Fatal(err)
			}
			l.Close()
		},
		"closed": func(tr *Tree) { tr.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			tr := New()
			defer tr.Close()
			v := tr.View(0)
			m := v.LongView()
			v.Close()
			end(tr)
			if _, ok := m.AppendChildren(nil, rootRef); ok {
				t.Error("its children can be read")
			}
			if _, ok := m.Stat(rootRef); ok {
				t.Error("its numbers can be read")
			}
			m.Close()
		})
	}
}

func TestChildrenBytes(t *testing.T) {
	tr, h := New(), newHistory(3, 9, 3)
	defer tr.Close()
	for range 500 {
		applyAll(tr, h.settled(100))
	}
	v := tr.View(0)
	defer v.Close()
	tr.walk(rootRef, func(r Ref) {
		if got, want := v.ChildrenBytes(r), len(v.AppendChildren(nil, r)); got != int64(want) {
			t.Errorf("%s: %d bytes, want %d", v.Path(r), got, want)
		}
	})
}
