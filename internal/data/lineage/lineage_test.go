// SPDX-License-Identifier: Apache-2.0

package lineage

import (
	"regexp"
	"strings"
	"testing"

	"paddock/proto"
)

var (
	late     = proto.NewZxid(3, 9)
	restored = Exact(Restored, proto.NewZxid(0x103, 5), 0xabc)
	single   = Origin{Kind: Single, Key: "2@77", Zxid: 5}
)

func settled(id string, o Origin, founders ...int64) Lineage {
	return Lineage{ID: id, Settled: true, Served: true, Origin: o, Founders: founders}
}

func TestAccepts(t *testing.T) {
	card := func(l Lineage) Card { return Card{l, late} }
	var (
		empty    = Card{}
		x, y     = card(settled("x", Origin{})), card(settled("y", Origin{}))
		earlier  = card(Lineage{}.Unsettled())
		backup   = card(Lineage{Origin: restored})
		copied   = func(z proto.Zxid) Card { return card(Lineage{Origin: Origin{Kind: Single, Key: single.Key, Zxid: z}}) }
		proposed = card(Lineage{ID: "y", Served: true})
	)
	for _, tc := range []struct {
		name        string
		own, leader Card
		want        bool
	}{
		{"empty, anything", empty, backup, true},
		{"a lineage without transactions, another", Card{y.Lineage, 0}, x, true},
		{"the same lineage", x, x, true},
		{"another lineage", x, y, false},
		{"data, an empty leader", x, empty, false},
		{"data, new servers that have not served yet", x, card(Lineage{ID: "y"}), false},
		{"data, a restored leader", x, backup, false},
		{"data, a leader that was just upgraded", x, earlier, true},
		{"data, a leader whose id is only proposed", x, proposed, true},
		{"data, a founder that missed the settling", card(settled("x", restored)), card(Lineage{ID: "x", Origin: restored}), true},
		{"a proposed id, another lineage", proposed, x, true},
		{"a stale note, another lineage", card(y.Unsettled()), x, true},
		{"an earlier version's data, a lineage", earlier, x, true},
		{"an earlier version's data, a restored leader", earlier, backup, false},
		{"restored, restored alike", backup, backup, true},
		{"restored, restored otherwise", backup, card(Lineage{Origin: Exact(Restored, restored.Zxid, 1)}), false},
		{"restored, live data", backup, x, false},
		{"restored, an earlier version's data", backup, earlier, false},
		{"restored, an empty leader", backup, empty, false},
		{"restored and late", backup, card(settled("x", restored, 2, 3)), true},
		{"restored a second time", backup, card(settled("x", restored, 1, 2)), false},
		{"an earlier restore of the same backup", card(settled("y", restored)), card(settled("x", restored)), false},
		{"an earlier copy of a single server", copied(4), card(settled("x", single)), true},
		{"a later copy of a single server", copied(6), card(settled("x", single)), false},
		{"another single server", copied(4), card(Lineage{Origin: Origin{Kind: Single, Key: "2@78", Zxid: 9}}), false},
	} {
		if got := tc.own.Accepts(1, tc.leader); got != tc.want {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}

// A member saves its leader's id before the data. If it crashes in between, it must not lead
// the members that have the data.
func TestAnIDWithoutItsDataDoesNotCount(t *testing.T) {
	l := settled("x", Origin{})
	l.Joined = 4
	if holder := (Card{l, late}); holder.Accepts(1, l.Card(0, 3)) || !holder.Accepts(1, l.Card(0, 4)) {
		t.Errorf("before the epoch %+v, and in it %+v", l.Card(0, 3), l.Card(0, 4))
	}
}

func TestLineageOfADirectory(t *testing.T) {
	x, backup, from := settled("x", Origin{}), Lineage{Origin: restored}, late
	left := x
	left.AloneFrom = &from
	stale := Lineage{ID: "x", Served: true}
	inherited := Lineage{Served: true, Origin: Origin{Kind: Inherited}}
	brought := func(kind Kind, z proto.Zxid) Lineage {
		return Lineage{Origin: Origin{Kind: kind, Key: single.Key, Zxid: z}}
	}
	for _, tc := range []struct {
		name string
		dir  Dir
		want Lineage
	}{
		{"new", Dir{Current: -1}, Lineage{}},
		{"emptied but for the note", Dir{Note: &x, Current: -1}, Lineage{}},
		{"restore interrupted", Dir{Note: &backup, Current: -1}, Lineage{}},
		{"member", Dir{Note: &x, Current: 3, Marked: true, Last: late}, x},
		{"copied without the note", Dir{Named: "y", Current: 3, Marked: true, Last: late}, settled("y", inherited.Origin)},
		{"copied under another note", Dir{Note: &x, Named: "y", Current: 3, Marked: true, Last: late}, settled("y", inherited.Origin)},
		{"member of an earlier version", Dir{Current: 3, Last: late}, inherited},
		{"served by another program since", Dir{Note: &x, Current: 3, Last: late}, stale},
		{"epoch files removed", Dir{Note: &x, Current: -1, Last: late}, stale},
		{"restored", Dir{Note: &backup, Current: -1, Last: restored.Zxid}, backup},
		{"restored, and another program found no leader", Dir{Note: &backup, Current: 0x103, Last: restored.Zxid}, backup},
		{"restored, and another program joined a leader", Dir{Note: &backup, Current: 0x104, Last: restored.Zxid}, backup.Unsettled()},
		{"restored, and served alone", Dir{Note: &backup, Current: -1, Last: restored.Zxid + 1}, brought(Copied, restored.Zxid+1)},
		{"chopped", Dir{Current: -1, Last: late}, brought(Copied, late)},
		{"single server", Dir{Current: -1, Last: 5}, brought(Single, 5)},
		{"single server under an old note", Dir{Note: &x, Current: -1, Last: 5}, brought(Single, 5)},
		{"member that ran alone", Dir{Note: &left, Current: 3, Marked: true, Last: late + 1}, Lineage{Origin: Exact(Alone, late+1, 0)}},
		{"member that ran alone without a write", Dir{Note: &left, Current: 3, Marked: true, Last: late}, x},
		{"ran alone, and another program joined a leader", Dir{Note: &left, Current: 3, Last: late + 1}, stale},
	} {
		tc.dir.Eldest = single.Key
		got := tc.dir.Lineage()
		if !got.Equal(tc.want) {
			t.Errorf("%s: %s", tc.name, got.Encode())
		}
		// The start saves the result and creates currentEpoch. The next start must agree.
		again := tc.dir
		if again.Note = &got; again.Current < 0 {
			again.Current, again.Marked = int64(again.Last.Epoch()), true
		}
		if next := again.Lineage(); !next.Equal(got) {
			t.Errorf("%s, at the next start: %s", tc.name, next.Encode())
		}
	}
}

func TestHarmlessRemedyComesFirst(t *testing.T) {
	live, fresh := Card{settled("x", Origin{}), late}, Card{settled("y", Origin{}), proto.NewZxid(1, 1)}
	backup := Card{Lineage{Origin: restored}, restored.Zxid}
	const look, yield, insist = "Both histories have served clients, so first save both", "To go on with the data of server 2", "To go on with this server's"
	for _, tc := range []struct {
		name       string
		own, other Card
		outvoted   bool
		want       []string
	}{
		{"restored", backup, live, false, []string{yield, insist}},
		{"beside restored ones", live, backup, true, []string{insist, yield}},
		{"outnumbered by new ones, or foreign to a young ensemble", live, fresh, true, []string{look, yield, insist}},
		{"beside a foreign member", fresh, live, false, []string{look, insist, yield}},
		{"single server that came late", Card{Lineage{Origin: single}, 5}, fresh, true, []string{look, yield, insist}},
		{"forgotten", live, Card{settled("y", restored), restored.Zxid}, true, []string{look, yield, insist}},
	} {
		text := Remedies(tc.own, "server 2", tc.other, tc.outvoted)
		if !regexp.MustCompile("^" + strings.Join(tc.want, ".*")).MatchString(text) {
			t.Errorf("%s: %s", tc.name, text)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(settled("x", restored, 1, 2).Encode())
	f.Fuzz(func(t *testing.T, text []byte) {
		l, err := Decode(text)
		if again, failed := Decode(l.Encode()); err == nil && (failed != nil || !again.Equal(l)) {
			t.Errorf("%s became %s, %v", l.Encode(), again.Encode(), failed)
		}
	})
}
