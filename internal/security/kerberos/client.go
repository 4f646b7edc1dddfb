// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// A Client is the client's side of one exchange. Like Java's, it asks for no AP-REP. The
// server proves itself all the same: it signs its challenge with a key that is new for this
// exchange, and that only the holder of the service's key can read.
type Client struct {
	ctx     context.Context
	login   *Login
	service string

	sent *types.Authenticator // set while the challenge is awaited
	done bool
}

// Client begins an exchange with a service such as "zookeeper/host" or
// "zookeeper/host@REALM". ctx bounds the wait for the KDC in Start.
func (l *Login) Client(ctx context.Context, service string) *Client {
	return &Client{ctx: ctx, login: l, service: service}
}

// Start returns the first token.
func (c *Client) Start() ([]byte, error) {
	t, err := c.login.ticketFor(c.ctx, c.service)
	if err != nil {
		return nil, fmt.Errorf("getting a Kerberos ticket of %s for %s: %w", c.login.Principal(), c.service, err)
	}
	a, err := newAuthenticator(c.login.Principal(), t)
	if err != nil {
		return nil, err
	}
	c.sent = &a
	return t.present(a)
}

// Next checks the server's challenge and returns the last token, which must still be sent.
func (c *Client) Next(challenge []byte) ([]byte, error) {
	a := c.sent
	if a == nil {
		return nil, errFinished
	}
	c.sent = nil
	if _, err := fromServer.unwrapLayer(a.SubKey, challenge); err != nil {
		return nil, fmt.Errorf("the server failed to authenticate as %s: %w", c.service, err)
	}
	response, err := fromClient.wrap(a.SubKey, uint32(a.SeqNumber), noLayer)
	c.done = err == nil
	return response, err
}

// Done reports whether the server has proved itself.
func (c *Client) Done() bool { return c.done }

func newAuthenticator(principal string, t ticket) (types.Authenticator, error) {
	if !slices.Contains(supported, t.key.KeyType) {
		return types.Authenticator{}, unsupportedType(t.key.KeyType)
	}
	name, realm := types.ParseSPNString(principal)
	a, err := types.NewAuthenticator(realm, name)
	if err != nil {
		return a, err
	}
	sum := make([]byte, checksumSize)
	binary.LittleEndian.PutUint32(sum, bindingsSize)
	binary.LittleEndian.PutUint32(sum[flagsOffset:], gssapi.ContextFlagInteg)
	a.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: sum}
	err = a.GenerateSeqNumberAndSubKey(t.key.KeyType, len(t.key.KeyValue))
	if err == nil && t.key.KeyType == des3 { // MIT Kerberos checks the parity bits
		var kind crypto.Des3CbcSha1Kd
		a.SubKey.KeyValue = kind.RandomToKey(a.SubKey.KeyValue[:kind.GetKeySeedBitLength()/8])
	}
	return a, err
}

// present returns the token that carries t and a.
func (t ticket) present(a types.Authenticator) ([]byte, error) {
	request, err := messages.NewAPReq(t.sealed, t.key, a)
	if err != nil {
		return nil, err
	}
	message, err := request.Marshal()
	return frame(requestHeader, message), err
}
