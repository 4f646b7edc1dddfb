// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"math/rand/v2"
	"slices"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// extraMark stands between an election message and paddock's addition
// (docs/protocol/election.md#paddocks-addition).
const extraMark = "paddock"

// addition is the JSON object after extraMark: what the peer adds, and what the ports add.
type addition struct {
	*zab.Extra
	Token   peernet.Token `json:"token,omitempty"`
	Address string        `json:"address,omitempty"`
}

// newToken draws the token of this run of the server, which is even, and never 0.
func newToken() peernet.Token { return peernet.Token(rand.Uint64()<<2 | 2) }

// encodeVote returns the body of an election message.
func encodeVote(v zab.Vote) []byte {
	body := proto.AppendNotification(nil, v.Note)
	if v.Extra == nil {
		return body
	}
	text, err := json.Marshal(v.Extra)
	if err != nil {
		panic(err)
	}
	return append(append(body, extraMark...), text...)
}

// sign returns a copy of an election message whose addition names the caller. The address is known only
// when there is a connection, and the message may have waited for one.
func sign(body []byte, self peernet.Caller) []byte {
	note, err := proto.DecodeNotification(body)
	if err != nil {
		panic(err) // encodeVote has made body
	}
	end := len(proto.AppendNotification(nil, note)) + len(extraMark)
	if end > len(body) {
		return body
	}
	text, _ := json.Marshal(addition{Token: self.Token, Address: self.Host}) // these types cannot fail
	fields := body[end+len("{"):]
	if string(fields) == "}" {
		return slices.Concat(body[:end], text)
	}
	return slices.Concat(body[:end], bytes.TrimSuffix(text, []byte("}")), []byte(","), fields)
}

// ballot is an election message that is not decoded yet. Only From is set.
type ballot struct {
	zab.Notified
	body []byte
}

// dropSupersededBallots keeps only the last election message of each server, as the sender's queue does.
// Servers repeat their votes at a fixed rate. A server that is short of processor time and worked through
// all of them would fall ever further behind, and would act on elections that ended long ago.
func dropSupersededBallots(events []zab.Event) []zab.Event {
	waiting := map[int64]int{}
	for _, ev := range events {
		if b, ok := ev.(ballot); ok {
			waiting[b.From]++
		}
	}
	if len(waiting) == 0 {
		return events
	}
	return slices.DeleteFunc(events, func(ev zab.Event) bool {
		b, ok := ev.(ballot)
		if !ok {
			return false
		}
		waiting[b.From]--
		return waiting[b.From] > 0
	})
}

// decode returns the event for the peer. A membership that cannot be read is logged and left out.
func (b ballot) decode(log *slog.Logger) (zab.Notified, error) {
	ev := b.Notified
	var err error
	ev.Note, err = proto.DecodeNotification(b.body)
	if err != nil {
		return ev, err
	}
	ev.Extra, err = extraOf(b.body, ev.Note)
	if err != nil || ev.Note.Config == "" {
		return ev, err
	}
	ev.Config, err = quorum.Parse(ev.Note.Config)
	if err != nil {
		log.Warn("the membership in an election message cannot be read", "sid", b.From, "err", err)
	}
	return ev, nil
}

// extraOf returns the addition to note in the message body, or nil if there is none.
func extraOf(body []byte, note proto.Notification) (*zab.Extra, error) {
	added, err := additionOf(body, note)
	return added.Extra, err
}

// callerOf returns what the sender of an election message says of itself, or the zero value.
func callerOf(body []byte) peernet.Caller {
	note, err := proto.DecodeNotification(body)
	if err != nil {
		return peernet.Caller{}
	}
	added, _ := additionOf(body, note) // loop.handle reports an error
	return peernet.Caller{Token: added.Token, Host: added.Address}
}

// additionOf returns the zero value if there is no addition, or on an error.
func additionOf(body []byte, note proto.Notification) (addition, error) {
	rest := body[min(len(body), len(proto.AppendNotification(nil, note))):]
	text, ok := bytes.CutPrefix(rest, []byte(extraMark))
	if !ok {
		return addition{}, nil
	}
	added := addition{Extra: new(zab.Extra)}
	if err := json.Unmarshal(text, &added); err != nil {
		return addition{}, err
	}
	return added, nil
}
