// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"context"
	"crypto/rand"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

func newKeytab(name string, kind int32) *keytab.Keytab {
	keys := keytab.New()
	return must(keys, keys.AddEntry(name, realm, rand.Text(), time.Now(), 1, kind))
}

func keytabFile(t testing.TB, keys *keytab.Keytab) string {
	return file(t, string(must(keys.Marshal())))
}

// An issuer makes tickets of an hour for the first key of a keytab, as a KDC would.
type issuer struct {
	keys    *keytab.Keytab
	client  types.PrincipalName
	age     time.Duration
	invalid bool
}

func newIssuer(t testing.TB) (issuer, *Acceptor) {
	i := issuer{keys: newKeytab(service, aes[0]), client: types.PrincipalName{NameString: []string{"alice"}}}
	conf := offline(t)
	conf.Host = "LocalHost"
	return i, must(NewAcceptor(withKeytab("zookeeper/_HOST", keytabFile(t, i.keys)), conf, nil))
}

func (i issuer) issue() ticket {
	e, start, bits := i.keys.Entries[0], time.Now().UTC().Add(-i.age), types.NewKrbFlags()
	if i.invalid {
		types.SetFlag(&bits, flags.Invalid)
	}
	end, name := start.Add(time.Hour), types.PrincipalName{NameString: e.Principal.Components}
	sealed, key, err := messages.NewTicket(i.client, realm, name, realm, bits, i.keys, e.Key.KeyType, 1, start, start, end, end)
	return must(ticket{sealed: sealed, key: key, end: end}, err)
}

func clientWith(t testing.TB, held ticket) *Client {
	l := &Login{ctx: context.Background(), source: &source{principal: alice}, services: map[string]ticket{service: held}}
	return l.Client(t.Context(), service)
}

func TestFirstToken(t *testing.T) {
	usual, acceptor := newIssuer(t)
	type attempt struct {
		issuer
		types.Authenticator
	}
	for name, row := range map[string]struct {
		change func(*attempt)
		want   string
	}{
		"right":           {func(*attempt) {}, ""},
		"no subkey":       {func(a *attempt) { a.SubKey = types.EncryptionKey{} }, ""},
		"within the skew": {func(a *attempt) { a.CTime = a.CTime.Add(4 * time.Minute) }, ""},
		"clock ahead":     {func(a *attempt) { a.CTime = a.CTime.Add(6 * time.Minute) }, "clock is off"},
		"clock behind":    {func(a *attempt) { a.CTime = a.CTime.Add(-6 * time.Minute) }, "clock is off"},
		"ended":           {func(a *attempt) { a.age = 66 * time.Minute }, "expired"},
		"not begun":       {func(a *attempt) { a.age = -6 * time.Minute }, "not yet valid"},
		"not validated":   {func(a *attempt) { a.invalid = true }, "not yet valid"},
		"other key":       {func(a *attempt) { a.keys = newKeytab(service, aes[0]) }, "no key in"},
		"other service":   {func(a *attempt) { a.keys = newKeytab("http/localhost", aes[0]) }, `ticket for "http/localhost@`},
		"RC4 ticket":      {func(a *attempt) { a.keys = newKeytab(service, rc4) }, "type 23"},
		"RC4 subkey":      {func(a *attempt) { a.SubKey.KeyType = rc4 }, "type 23"},
		"other name":      {func(a *attempt) { a.CName.NameString = []string{"bob"} }, "different clients"},
		"other case":      {func(a *attempt) { a.CName.NameString = []string{"Alice"} }, "different clients"},
		"other realm":     {func(a *attempt) { a.CRealm = "OTHER.TEST" }, "different clients"},
		"ambiguous name":  {func(a *attempt) { a.client.NameString = []string{service}; a.CName = a.client }, "contains /"},
		"not GSSAPI":      {func(a *attempt) { a.Cksum = types.Checksum{} }, "not made for GSSAPI"},
		"large":           {func(a *attempt) { a.Cksum.Checksum = make([]byte, 60_000) }, ""},
		"too large":       {func(a *attempt) { a.Cksum.Checksum = make([]byte, maxToken) }, "the limit"},
	} {
		t.Run(name, func(t *testing.T) {
			a := attempt{usual, must(newAuthenticator(alice, usual.issue()))}
			row.change(&a)
			s := acceptor.Server()
			_, err := s.Next(must(a.issue().present(a.Authenticator)))
			wantError(t, err, row.want)
			if s.Done() || s.Identity() != "" {
				t.Error("the first token gave an identity")
			}
			if err != nil {
				wantError(t, converse(clientWith(t, usual.issue()), s), errFinished.Error())
			}
		})
	}
}

func TestChangedTicket(t *testing.T) {
	i, a := newIssuer(t)
	for want, change := range map[string]func(*ticket){
		"":                func(t *ticket) { t.sealed.EncPart.KVNO = 7 },
		"malformed":       func(t *ticket) { t.sealed.EncPart.Cipher = []byte{1} },
		"no key in":       func(t *ticket) { t.sealed.EncPart.Cipher[0]++ },
		"does not belong": func(t *ticket) { t.key = i.issue().key },
	} {
		held := i.issue()
		change(&held)
		wantError(t, converse(clientWith(t, held), a.Server()), want)
	}
}

func TestLastToken(t *testing.T) {
	i, a := newIssuer(t)
	for name, row := range map[string]struct {
		from                sender
		payload             string
		change              func(token []byte)
		authorization, want string
	}{
		"right":            {fromClient, noLayer, nil, alice, ""},
		"authorization id": {fromClient, noLayer + "super", nil, "super", ""},
		"rotated": {fromClient, noLayer, func(b []byte) {
			b[7] = 12
			copy(b[gssapi.HdrLen:], slices.Concat(b[len(b)-12:], b[gssapi.HdrLen:]))
		}, alice, ""},
		"reflected":      {fromServer, noLayer, nil, "", "malformed"},
		"changed":        {fromClient, noLayer, func(b []byte) { b[gssapi.HdrLen+1]++ }, "", "wrong checksum"},
		"no checksum":    {fromClient, noLayer, func(b []byte) { b[5] = 0 }, "", "wrong checksum"},
		"security layer": {fromClient, "\x04\x01\x00\x00", nil, "", "security layer"},
	} {
		t.Run(name, func(t *testing.T) {
			c, s := clientWith(t, i.issue()), a.Server()
			must(s.Next(must(c.Start())))
			token := must(row.from.wrap(c.sent.SubKey, uint32(c.sent.SeqNumber), row.payload))
			if row.change != nil {
				row.change(token)
			}
			_, err := s.Next(token)
			wantError(t, err, row.want)
			if s.Done() != (err == nil) || s.Done() != (s.Identity() == alice) || s.AuthorizationID() != row.authorization {
				t.Errorf("done %v, identity %q, authorization id %q", s.Done(), s.Identity(), s.AuthorizationID())
			}
		})
	}
}

func TestRecordedTokensAreRefused(t *testing.T) {
	i, a := newIssuer(t)
	held := i.issue()
	first := must(clientWith(t, held).Start())
	challenge := must(a.Server().Next(first))
	for _, port := range []*Acceptor{a, must(NewAcceptor(withKeytab("*", a.path), offline(t), nil))} {
		_, err := port.Server().Next(first)
		wantError(t, err, errReplay.Error())
	}
	c := clientWith(t, held)
	must(c.Start())
	if _, err := c.Next(challenge); err == nil || c.Done() {
		t.Error("the client accepted the challenge of another exchange")
	}
}

func TestReplayCache(t *testing.T) {
	c, start := replayCache{limit: 2}, time.Now()
	for _, step := range []struct {
		minute                         time.Duration
		principal, authenticator, want string
	}{
		{0, "alice", "a", ""}, {9, "alice", "b", ""}, {9, "alice", "c", "the limit"}, {9, "bob", "d", ""},
		{11, "alice", "c", ""}, {19, "alice", "b", "used before"}, {22, "alice", "b", ""},
	} {
		wantError(t, c.add(step.principal, []byte(step.authenticator), start.Add(step.minute*time.Minute), 5*time.Minute), step.want)
	}
}

func TestAcceptorFollowsItsKeytab(t *testing.T) {
	i, a := newIssuer(t)
	wantError(t, os.Remove(a.path), "")
	wantError(t, converse(clientWith(t, i.issue()), a.Server()), "")
	wantError(t, os.Rename(keytabFile(t, newKeytab(service, aes[0])), a.path), "")
	wantError(t, converse(clientWith(t, i.issue()), a.Server()), "no key in")
}

func FuzzToken(f *testing.F) {
	stranger, _ := newIssuer(f)
	i, a := newIssuer(f)
	keys := []types.EncryptionKey{i.issue().key}
	for _, kind := range weak {
		keys = append(keys, weakKey(kind))
		f.Add(must(fromServer.wrap(weakKey(kind), 1, noLayer)))
	}
	f.Add(must(clientWith(f, stranger.issue()).Start()))
	f.Add(must(fromServer.wrap(stranger.issue().key, 1, noLayer)))
	f.Fuzz(func(t *testing.T, token []byte) {
		if _, err := a.Server().Next(token); err == nil {
			t.Error("the server accepted a token made without its key")
		}
		for _, key := range keys {
			if _, err := fromServer.unwrapLayer(key, token); err == nil {
				t.Error("the client accepted a token made without its key")
			}
		}
	})
}

// The key decides, and neither the spelling in the keytab nor the name in the ticket.
func TestNamesOfTheService(t *testing.T) {
	i, _ := newIssuer(t)
	i.keys = newKeytab("ZooKeeper/LOCALHOST", aes[0])
	neighbour, stranger := i, i
	neighbour.keys, stranger.keys = newKeytab("http/localhost", aes[0]), newKeytab(service, aes[0])
	both := keytab.New()
	both.Entries = slices.Concat(neighbour.keys.Entries, i.keys.Entries)
	for _, principal := range []string{service, service + "@paddock.test", "*"} {
		a := must(NewAcceptor(withKeytab(principal, keytabFile(t, both)), offline(t), nil))
		for _, name := range []string{service, "zookeeper/LocalHost", "zookeeper/balancer", "http/localhost"} {
			for from, accepted := range map[*issuer]bool{&i: true, &neighbour: principal == "*", &stranger: false} {
				held, s := from.issue(), a.Server()
				held.sealed.SName, _ = types.ParseSPNString(name)
				if err := converse(clientWith(t, held), s); (err == nil) != accepted || accepted && s.Identity() != alice {
					t.Errorf("%s, a ticket for %s with the key of %s: got %q, %v", principal, name, from.keys.Entries[0].Principal, s.Identity(), err)
				}
			}
		}
	}
}
