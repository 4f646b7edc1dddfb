// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"bytes"
	"encoding/json"

	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// extraMark stands between an election message and paddock's addition
// (docs/protocol/election.md#paddocks-addition).
const extraMark = "paddock"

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

// extraOf returns the addition to note in the message body, or nil if there is none.
func extraOf(body []byte, note proto.Notification) (*zab.Extra, error) {
	rest := body[min(len(body), len(proto.AppendNotification(nil, note))):]
	text, ok := bytes.CutPrefix(rest, []byte(extraMark))
	if !ok {
		return nil, nil
	}
	x := new(zab.Extra)
	if err := json.Unmarshal(text, x); err != nil {
		return nil, err
	}
	return x, nil
}
