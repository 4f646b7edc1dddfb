// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"errors"
	"slices"
	"testing"

	"paddock/internal/security/sasl"
	"paddock/proto"
)

// acceptingExchange authenticates every client with its first token.
type acceptingExchange struct{}

func (acceptingExchange) Next([]byte) ([]byte, error) { return nil, nil }
func (acceptingExchange) Done() bool                  { return true }
func (acceptingExchange) Identity() string            { return "bob@OTHER.REALM" }

// A valid Kerberos ticket is not enough if no rule maps its principal to an ACL identity.
func TestSASLNameWithoutAnIdentityIsRefused(t *testing.T) {
	policy := sasl.Policy{
		NewServer: func() sasl.Server { return acceptingExchange{} },
		Identity:  func(string) (string, error) { return "", errors.New("no rule matches") },
		Failure:   proto.ErrAuthFailed,
	}
	w := newRig(t, func(o *Options) { o.SASL = policy }).connect()
	before := w.c.IDs()
	got := w.ask(proto.OpSASL, &proto.SASLToken{Token: []byte("ticket")})
	if got.code != proto.ErrAuthFailed || !w.hung || !slices.Equal(w.c.IDs(), before) {
		t.Errorf("got %v with the identities %v; disconnected: %t", got.code, w.c.IDs(), w.hung)
	}
}
