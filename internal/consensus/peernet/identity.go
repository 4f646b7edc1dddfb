// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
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

// offersTrial reports whether the server opens its quorum port on request. Releases up to 0.13.0 draw odd tokens.
func (t Token) offersTrial() bool { return t != 0 && t%2 == 0 }

const (
	// identityMark begins the answer to a question, and the token in a request for a connection.
	identityMark = "paddock"
	// questionMark begins a question. No opening message, packet, TLS record or SASL message begins
	// with its first byte.
	questionMark = "\xf0who"
)

// question asks a server whether it is id. Apache ZooKeeper reads it as an opening
// message of an unknown version, or as a whole packet of an unknown type. It closes the connection.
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

// denial is how a server says that it has the sid of the question, and another token.
func (id Identity) denial() []byte { return Identity{Sid: ^id.Sid}.answer() }

// askIdentity fails unless the dialled server names itself as want. It comes before the opening message
// and the first packet: a wrong server would drop its connection to this sid for the one, and might
// count this server in its quorum for the other.
func askIdentity(c io.ReadWriter, want Identity) error {
	if _, err := c.Write(want.question()); err != nil {
		return err
	}
	got := make([]byte, len(want.answer()))
	_, err := io.ReadFull(c, got)
	switch {
	case err != nil || bytes.Equal(got, want.answer()):
		return err
	case bytes.Equal(got, want.denial()):
		return errOtherToken
	}
	return errOtherIdentity
}

var (
	errOtherIdentity = errors.New("unexpected response to the server ID check")
	errOtherToken    = errors.New("a different process is using the same server ID")
	errOnlyAsked     = errors.New("the peer has only asked who is here") // which is no fault
)

// answerIdentity names this server if an accepted connection begins with a question.
func answerIdentity(o *opening, self Identity) error {
	first, err := o.peek(0)
	if err == io.EOF { // as after Probe
		return errOnlyAsked
	}
	if err != nil || first != questionMark[0] {
		return nil // the next read fails too if the connection has ended
	}
	got := make([]byte, len(self.question()))
	if _, err := io.ReadFull(o, got); err != nil {
		return fmt.Errorf("truncated server ID check: %w", err)
	}
	token := Token(binary.BigEndian.Uint64(got[len(questionMark):]))
	switch {
	case !bytes.Equal(got, Identity{self.Sid, token}.question()):
		return errors.New("the peer expected a different server ID at this address")
	case token != self.Token:
		o.Write(self.denial()) // the connection ends either way
		return errors.New("the peer expected a different process with this server's ID at this address: " +
			"this server has restarted, or two servers have the same myid")
	}
	if _, err := o.Write(self.answer()); err != nil {
		return err
	}
	if _, err := o.peek(0); err != nil {
		return errOnlyAsked
	}
	return nil
}

// A Caller is what a server says of itself on an election connection.
type Caller struct {
	Token Token
	Host  string // the IP address of its end of the connection
}

// checked returns c without a Host that cannot be dialled. A name would make the dial depend on a lookup.
func (c Caller) checked() Caller {
	ip, err := netip.ParseAddr(c.Host)
	c.Host = ip.Unmap().String()
	if err != nil || ip.IsUnspecified() || ip.Zone() != "" {
		c.Host = ""
	}
	return c
}

func localHost(c net.Conn) string { return hostOf(c.LocalAddr().String()) }

// writeCaller ends a request for a connection, which carries no vote that could name the caller.
// Apache ZooKeeper closes such a connection without reading to its end.
func writeCaller(c net.Conn, self Caller) {
	if self.Token == 0 {
		return
	}
	b := binary.BigEndian.AppendUint64([]byte(identityMark), uint64(self.Token))
	b = append(b, byte(len(self.Host)))
	c.SetWriteDeadline(deadline(tokenWithin))
	c.Write(append(b, self.Host...)) // the peer may have closed already
}

// tokenWithin bounds the wait for the token. Every caller sends it or closes at once.
const tokenWithin = 250 * time.Millisecond

// readCaller returns as much as the end of a request for a connection says of the caller.
func readCaller(c net.Conn) (caller Caller) {
	c.SetReadDeadline(deadline(tokenWithin))
	var head [len(identityMark) + 8]byte
	_, err := io.ReadFull(c, head[:])
	token, marked := bytes.CutPrefix(head[:], []byte(identityMark))
	if err != nil || !marked {
		return caller
	}
	caller.Token = Token(binary.BigEndian.Uint64(token))
	var size [1]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return caller
	}
	host := make([]byte, size[0])
	if _, err := io.ReadFull(c, host); err == nil {
		caller.Host = string(host)
	}
	return caller
}
