// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/security/sasl"
)

// SASL configures authentication between servers (docs/protocol/quorum.md#sasl-and-tls).
// With the zero value there is none.
type SASL struct {
	// Client, if not nil, begins an exchange with the server at host. A dial fails unless the
	// exchange succeeds.
	Client func(ctx context.Context, host string) sasl.Client
	// Server, if not nil, begins an exchange with a peer that asks for one.
	Server func(ctx context.Context, hosts func() []string) sasl.Server
	// Required refuses peers that do not authenticate. It needs Server.
	Required bool
	// MaxDelay bounds the wait of a peer whose address has failed repeatedly; 0: no wait.
	MaxDelay time.Duration
}

const (
	saslMagic = 0x5f2435013501edcc

	saslContinue int32 = 0
	saslSuccess  int32 = 1
	saslFailure  int32 = -1

	maxToken  = 64 << 10 // bytes; the largest Kerberos ticket of Active Directory
	maxTokens = 6        // from each side, as many as Apache's server reads
)

// ServiceHost returns the host that stands for a member in its Kerberos principal. Of several
// addresses Apache's server takes the last in the line.
func ServiceHost(m quorum.Member) string { return cmp.Or(m.LastHost, m.Addrs[len(m.Addrs)-1].Host) }

// login authenticates a dialled connection to the server at host.
func (p *port) login(o *opening, host string) error {
	if p.shared.SASL.Client == nil {
		return nil
	}
	if err := runClient(o, p.shared.SASL.Client(o.ctx, host)); err != nil {
		return fmt.Errorf("%w: %w", errSASL, err)
	}
	return nil
}

// authenticate authenticates an accepted connection. If SASL is optional, a peer that is
// silent for quiet counts as one without it; 0 is the whole handshake.
func (p *port) authenticate(o *opening, quiet time.Duration) error {
	s := &p.shared.SASL
	if s.Server == nil {
		return nil
	}
	if s.Required {
		quiet = 0
	}
	switch first, err := o.peek(quiet); {
	case first == saslMagic>>56:
	case !s.Required:
		return nil
	case err != nil:
		return fmt.Errorf("%w: %w", errNoSASL, err)
	default:
		return authError{errNoSASL}
	}
	err := runServer(o, p.slowed(o, s.Server(o.ctx, p.shared.Hosts)))
	if err == nil {
		return nil
	}
	writeToken(o, saslFailure, []byte{})
	if err = asAuthError(fmt.Errorf("%w: %w", errSASL, err)); s.Required {
		return err
	}
	p.report("a server has failed SASL, and is accepted because quorum.auth.serverRequireSasl is false", o, err)
	return nil
}

var errTooManyTokens = fmt.Errorf("the SASL exchange did not finish within %d messages", maxTokens)

// runClient runs the exchange of the side that has dialled.
func runClient(c io.ReadWriter, client sasl.Client) error {
	response, err := client.Start()
	if err != nil {
		return err
	}
	for range maxTokens {
		if response == nil {
			response = []byte{} // Java's mechanisms fail on null
		}
		if err := writeToken(c, saslContinue, response); err != nil {
			return err
		}
		status, challenge, err := readToken(c)
		switch {
		case err != nil:
			return fmt.Errorf("no response (the peer needs quorum.auth.enableSasl=true): %w", err)
		case status != saslContinue && status != saslSuccess:
			return errors.New("the peer has rejected this server's credentials")
		case status == saslSuccess && client.Done():
			return nil
		}
		if response, err = client.Next(challenge); err != nil {
			return err
		}
		if status == saslSuccess {
			if !client.Done() || len(response) > 0 {
				return errors.New("the peer reported SASL success before authenticating itself")
			}
			return nil
		}
	}
	return errTooManyTokens
}

// runServer runs the exchange of the side that has accepted. The caller reports a failure to
// the peer.
func runServer(c io.ReadWriter, server sasl.Server) error {
	for range maxTokens {
		_, response, err := readToken(c)
		if err != nil {
			return err
		}
		challenge, err := server.Next(response)
		if err != nil {
			return err
		}
		if server.Done() {
			return writeToken(c, saslSuccess, challenge)
		}
		if err := writeToken(c, saslContinue, challenge); err != nil {
			return err
		}
	}
	return errTooManyTokens
}

// writeToken writes one message. A nil token has the length -1.
func writeToken(w io.Writer, status int32, token []byte) error {
	n := int32(len(token))
	if token == nil {
		n = -1
	}
	b := binary.BigEndian.AppendUint64(nil, saslMagic)
	b = binary.BigEndian.AppendUint32(b, uint32(status))
	b = binary.BigEndian.AppendUint32(b, uint32(n))
	_, err := w.Write(append(b, token...))
	return err
}

// readToken reads one message, and no byte beyond it.
func readToken(r io.Reader) (status int32, token []byte, err error) {
	var head [8 + 4 + 4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	if binary.BigEndian.Uint64(head[:]) != saslMagic {
		return 0, nil, errors.New("received a message that is not SASL")
	}
	status, n := int32(binary.BigEndian.Uint32(head[8:])), int32(binary.BigEndian.Uint32(head[12:]))
	if n < -1 || n > maxToken {
		return 0, nil, fmt.Errorf("a token of %d bytes; at most %d are accepted", n, maxToken)
	}
	if n >= 0 {
		token = make([]byte, n)
		_, err = io.ReadFull(r, token)
	}
	return status, token, err
}
