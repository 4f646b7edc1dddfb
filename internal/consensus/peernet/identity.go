// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// An Identity names one run of one server (docs/protocol/election.md#the-address-of-a-call). The sid
// alone would not do: a server of another ensemble may have the same, behind the same NAT.
type Identity struct {
	Sid   int64
	Token Token
}

// A Token is a random number that a server draws at its start, and sends in its calls. It is no
// secret, and replaces neither TLS nor SASL. A server that sends none, or 0, cannot name itself.
type Token uint64

const (
	// identityMark begins the answer to a question, and the token in a request for a connection.
	identityMark = "paddock"
	// questionMark begins a question. No opening message, packet, TLS record or SASL message begins
	// with its first byte.
	questionMark = "\xf0who"
)

// question asks a server whether it is id. Apache's server and earlier paddocks read it as an opening
// message of an unknown version, or as a whole packet of an unknown type. They close the connection.
func (id Identity) question() []byte {
	const sidBytes, noIdentities = 8, 0xffffffff
	b := binary.BigEndian.AppendUint64([]byte(questionMark), uint64(id.Token))
	b = binary.BigEndian.AppendUint32(b, sidBytes)
	b = binary.BigEndian.AppendUint64(b, uint64(id.Sid))
	return binary.BigEndian.AppendUint32(b, noIdentities)
}

// answer is how the server id names itself.
func (id Identity) answer() []byte {
	return binary.BigEndian.AppendUint64([]byte(identityMark), uint64(id.Sid))
}

// askIdentity fails unless the dialled server names itself as want. It comes before the opening message
// and the first packet: a wrong server would drop its connection to this sid for the one, and might
// count this server in its quorum for the other.
func askIdentity(c io.ReadWriter, want Identity) error {
	if _, err := c.Write(want.question()); err != nil {
		return err
	}
	return expect(c, want.answer())
}

// answerIdentity names this server if an accepted connection begins with a question.
func answerIdentity(o *opening, self Identity) error {
	first, err := o.peek(0)
	if err != nil || first != questionMark[0] {
		return nil // the next read fails too if the connection has ended
	}
	if err := expect(o, self.question()); err != nil {
		return fmt.Errorf("the peer looks for another server at this address: %w", err)
	}
	_, err = o.Write(self.answer())
	return err
}

var errOtherIdentity = errors.New("the identity differs")

// expect reads the bytes of want, and no more.
func expect(r io.Reader, want []byte) error {
	got := make([]byte, len(want))
	if _, err := io.ReadFull(r, got); err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return errOtherIdentity
	}
	return nil
}

// writeCallToken ends a request for a connection, which carries no vote that could hold the token.
// Apache's server and earlier paddocks close such a connection without reading on.
func writeCallToken(c net.Conn, token Token) {
	if token == 0 {
		return
	}
	c.SetWriteDeadline(deadline(tokenWithin))
	c.Write(binary.BigEndian.AppendUint64([]byte(identityMark), uint64(token))) // the peer may have closed already
}

// tokenWithin bounds the wait for the token. Every caller sends it or closes at once.
const tokenWithin = 250 * time.Millisecond

// readCallToken returns the token at the end of a request for a connection, or 0.
func readCallToken(c net.Conn) Token {
	c.SetReadDeadline(deadline(tokenWithin))
	if expect(c, []byte(identityMark)) != nil {
		return 0
	}
	var token [8]byte
	if _, err := io.ReadFull(c, token[:]); err != nil {
		return 0
	}
	return Token(binary.BigEndian.Uint64(token[:]))
}
