// SPDX-License-Identifier: Apache-2.0

package proto

import (
	"fmt"

	"paddock/jute"
)

// NotificationMax bounds the body of an election message, in bytes
// (docs/protocol/election.md#frames).
const NotificationMax = 512 << 10

// notifyVersion is the first version whose messages end with a membership.
const notifyVersion int32 = 2

// Lengths of the body of an election message (docs/protocol/election.md#notifications).
const (
	notify28  = 28 // ends before peerEpoch
	notify40  = 40 // has a version, which is ignored
	notifyMin = 44 // sent by servers since 3.5
)

// Fields declares the form that servers since 3.5 send.
func (n *Notification) Fields(c *jute.Coder) {
	c.Int((*int32)(&n.State))
	c.Long(&n.Leader)
	c.Long((*int64)(&n.Zxid))
	c.Long(&n.ElectionEpoch)
	c.Long(&n.PeerEpoch)
	c.Int(&n.Version)
	if n.Version < notifyVersion {
		return
	}
	config := []byte(n.Config)
	c.Buffer(&config)
	if !c.Decoding() {
		return
	}
	if config == nil && c.Err() == nil {
		c.Fail(fmt.Errorf("proto: the membership's length is negative"))
	}
	n.Config = string(config)
}

// AppendNotification appends n to b in the format of n.Version. It does not write
// the frame's length.
func AppendNotification(b []byte, n Notification) []byte { return jute.Append(b, &n) }

// DecodeNotification decodes the body of an election message from any release. On
// an error the caller should ignore the message and keep the connection. See
// docs/protocol/election.md#notifications.
func DecodeNotification(b []byte) (Notification, error) {
	var n Notification
	size := len(b)
	if size != notify28 && size != notify40 && size < notifyMin || size > NotificationMax {
		return n, fmt.Errorf("proto: election message of %d bytes", size)
	}
	if size < notifyMin {
		// Set the missing fields to zero, and also the version of the 40-byte form.
		b = append(make([]byte, 0, notifyMin), b[:min(size, notify40-4)]...)[:notifyMin]
	}
	if err := jute.Unmarshal(b, &n); err != nil {
		return Notification{}, fmt.Errorf("proto: election message: %w", err)
	}
	if size == notify28 {
		n.PeerEpoch = int64(n.Zxid) >> 32
	}
	if n.State < Looking || n.State > Observing {
		return Notification{}, fmt.Errorf("proto: election message of a server in state %d", n.State)
	}
	return n, nil
}

var stateNames = [...]string{"LOOKING", "FOLLOWING", "LEADING", "OBSERVING"}

// String returns Apache's name for the state, such as "LOOKING".
func (s PeerState) String() string {
	if s < 0 || int(s) >= len(stateNames) {
		return fmt.Sprintf("PeerState(%d)", int32(s))
	}
	return stateNames[s]
}
