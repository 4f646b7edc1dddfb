// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"reflect"
	"testing"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

var someNote = proto.Notification{State: proto.Following, Leader: 3, Version: 2, Config: "version=0"}

var someCaller = peernet.Caller{Token: 1<<63 + 1, Host: "192.0.2.7"}

func signed(v zab.Vote) []byte { return sign(encodeVote(v), someCaller) }

func TestExtraFollowsTheNotification(t *testing.T) {
	plain := string(signed(zab.Vote{Note: someNote}))
	want := &zab.Extra{Liveness: &zab.Liveness{Quick: true, Ask: 1<<62 + 1}}
	for _, tt := range []struct {
		name, body string
		want       *zab.Extra
		bad        bool
	}{
		{"Apache's", plain, nil, false},
		{"another program's addition", plain + "\x00\x01", nil, false},
		{"own", string(signed(zab.Vote{Note: someNote, Extra: want})), want, false},
		{"a later version's", plain + `paddock{"liveness":{"quick":true,"ask":4611686018427387905,"new":1},"newer":[]}`, want, false},
		{"damaged", plain + `paddock{"live`, nil, true},
	} {
		note, err := proto.DecodeNotification([]byte(tt.body))
		if err != nil || note != someNote {
			t.Errorf("%s: the notification is %+v, %v", tt.name, note, err)
		}
		if got, err := extraOf([]byte(tt.body), note); !reflect.DeepEqual(got, tt.want) || (err != nil) != tt.bad {
			t.Errorf("%s: %+v, %v", tt.name, got, err)
		}
	}
}

func TestCallerFollowsTheNotification(t *testing.T) {
	plain := string(signed(zab.Vote{Note: someNote}))
	for _, tt := range []struct {
		name, body string
		want       peernet.Caller
	}{
		{"own", string(signed(zab.Vote{Note: someNote, Extra: &zab.Extra{Renews: 1}})), someCaller},
		{"own, with no other field", string(signed(zab.Vote{Note: someNote, Extra: &zab.Extra{}})), someCaller},
		{"only a token", plain + `paddock{"token":7}`, peernet.Caller{Token: 7}},
		{"Apache's", plain, peernet.Caller{}},
		{"no token", plain + `paddock{"liveness":{}}`, peernet.Caller{}},
		{"damaged", plain + `paddock{"token":7,`, peernet.Caller{}},
		{"no notification", "x", peernet.Caller{}},
	} {
		if got := callerOf([]byte(tt.body)); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}

func FuzzExtra(f *testing.F) {
	f.Add(signed(zab.Vote{Note: someNote, Extra: &zab.Extra{Liveness: &zab.Liveness{Ask: 1}}}))
	f.Fuzz(func(t *testing.T, body []byte) {
		note, err := proto.DecodeNotification(body)
		if err != nil {
			return
		}
		if extra, err := extraOf(body, note); err == nil && extra != nil {
			again, err := extraOf(signed(zab.Vote{Note: note, Extra: extra}), note)
			if err != nil || !reflect.DeepEqual(again.Liveness, extra.Liveness) {
				t.Errorf("%+v became %+v, %v", extra, again, err)
			}
		}
	})
}

func TestOnlyTheLastBallotOfEachServerIsHandled(t *testing.T) {
	from := func(sid int64, body string) ballot { return ballot{zab.Notified{From: sid}, []byte(body)} }
	lost := zab.Reachable{Sid: 2}
	got := dropSupersededBallots([]zab.Event{from(2, "old"), from(3, "only"), lost, from(2, "newer"), zab.Tick{}, from(2, "last")})
	want := []zab.Event{from(3, "only"), lost, zab.Tick{}, from(2, "last")}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
