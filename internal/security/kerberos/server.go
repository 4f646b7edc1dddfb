// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"encoding/asn1"
	"encoding/binary"
	"fmt"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// maxToken bounds what a client can have decoded and decrypted, in bytes. The tickets of
// Active Directory list their owner's groups and can come close.
const maxToken = 64 << 10

// A Server is the server's side of one exchange. The first error ends it.
type Server struct {
	acceptor *Acceptor
	step     func(response []byte) ([]byte, error) // nil after the end

	client        string // the principal in the ticket
	key           types.EncryptionKey
	sequence      uint32
	identity      string // set by the last step
	authorization string // likewise
}

// Server begins an exchange with a client.
func (a *Acceptor) Server() *Server {
	s := &Server{acceptor: a}
	s.step = s.checkTicket
	return s
}

// Next takes a token of the client and returns the answer, which is nil for the last one.
func (s *Server) Next(response []byte) (challenge []byte, err error) {
	step := s.step
	if step == nil {
		return nil, errFinished
	}
	s.step = nil
	if len(response) > maxToken {
		return nil, fmt.Errorf("the GSSAPI token has %d bytes; the limit is %d", len(response), maxToken)
	}
	err = guarded(func() (err error) {
		challenge, err = step(response)
		return err
	})
	if err != nil {
		s.step = nil
	}
	return challenge, err
}

// Done reports whether the client has proved itself.
func (s *Server) Done() bool { return s.identity != "" }

// Identity returns the client's principal with its realm, or "" before Done.
func (s *Server) Identity() string { return s.identity }

// AuthorizationID returns the name that the client asked to act as, by default its
// principal. Nothing proves that name.
func (s *Server) AuthorizationID() string { return cmp.Or(s.authorization, s.identity) }

func (s *Server) checkTicket(token []byte) ([]byte, error) {
	r, err := s.acceptor.accept(token)
	if err != nil {
		return nil, err
	}
	s.client = fullName(r.Ticket.DecryptedEncPart.CName, r.Ticket.DecryptedEncPart.CRealm)
	s.key, s.sequence = contextKey(r), uint32(r.Authenticator.SeqNumber)
	if binary.LittleEndian.Uint32(r.Authenticator.Cksum.Checksum[flagsOffset:])&gssapi.ContextFlagMutual == 0 {
		return s.offerLayer(nil)
	}
	s.step = s.offerLayer
	return mutualReply(r)
}

func (s *Server) offerLayer(empty []byte) ([]byte, error) {
	if len(empty) > 0 {
		return nil, errMalformed
	}
	s.step = s.checkLayer
	return fromServer.wrap(s.key, s.sequence, noLayer)
}

func (s *Server) checkLayer(token []byte) (_ []byte, err error) {
	if s.authorization, err = fromClient.unwrapLayer(s.key, token); err == nil {
		s.identity = s.client
	}
	return nil, err
}

// contextKey returns the key that signs the tokens after r.
func contextKey(r *messages.APReq) types.EncryptionKey {
	if len(r.Authenticator.SubKey.KeyValue) > 0 {
		return r.Authenticator.SubKey
	}
	return r.Ticket.DecryptedEncPart.Key
}

// mutualReply returns the AP-REP for r, which gokrb5 can read but not write.
func mutualReply(r *messages.APReq) ([]byte, error) {
	a := r.Authenticator
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: a.CTime.UTC(), Cusec: a.Cusec, SequenceNumber: a.SeqNumber})
	if err != nil {
		return nil, err
	}
	part = asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart)
	sealed, err := crypto.GetEncryptedData(part, r.Ticket.DecryptedEncPart.Key, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	reply, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: sealed})
	return frame(replyHeader, asn1tools.AddASNAppTag(reply, asnAppTag.APREP)), err
}
