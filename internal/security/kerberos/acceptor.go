// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"

	"paddock/internal/security/jaas"
	"paddock/internal/security/secret"
)

// An Acceptor checks the tickets for a service with the keys in its keytab. It never
// contacts the KDC. It is safe for concurrent use.
type Acceptor struct {
	principal, path string
	permitted       []int32       // encryption types
	skew            time.Duration // by which clocks may differ
	lastKeys        atomic.Pointer[keytab.Keytab]
}

// NewAcceptor returns the Acceptor for the principal and the keytab of e. log may be nil.
func NewAcceptor(e jaas.Entry, c Config, log *slog.Logger) (*Acceptor, error) {
	if err := checkFIPS(); err != nil {
		return nil, err
	}
	conf, err := c.load()
	if err != nil {
		return nil, err
	}
	defaults := conf.LibDefaults
	a := &Acceptor{path: keytabPath(e, conf), permitted: defaults.PermittedEnctypeIDs, skew: defaults.Clockskew}
	if a.principal, err = ownPrincipal(e, c.Host, defaults.DefaultRealm); err != nil {
		return nil, err
	}
	if a.principal == "" || !enabled(e, "useKeyTab") {
		return nil, errors.New("a server's Kerberos login needs useKeyTab=true and a principal")
	}
	if err := a.reload(); err != nil {
		return nil, err
	}
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	conf.warn(log)
	secret.Warn(log, a.path)
	warnOfWeakTypes(log, a.principal, a.permitted)
	return a, nil
}

// reload reads the keytab. If that fails, the earlier keys stay.
func (a *Acceptor) reload() error {
	keys, err := readKeytab(a.path, a.principal, a.permitted)
	if err == nil {
		a.lastKeys.Store(keys)
	}
	return err
}

// accept checks a client's first token (RFC 4120, 3.2.3) and returns it decrypted.
// gokrb5's own check does not compare the realm that the client claims with the ticket's.
func (a *Acceptor) accept(token []byte) (*messages.APReq, error) {
	message, err := unframe(requestHeader, token)
	if err != nil {
		return nil, err
	}
	var r messages.APReq
	if r.Unmarshal(message) != nil {
		return nil, errMalformed
	}
	if err := a.decrypt(&r.Ticket); err != nil {
		return nil, err
	}
	if _, err := r.Ticket.Valid(a.skew); err != nil {
		return nil, err
	}
	if r.DecryptAuthenticator(r.Ticket.DecryptedEncPart.Key) != nil {
		return nil, errors.New("the authenticator does not belong to the ticket")
	}
	if err := a.checkAuthenticator(&r); err != nil {
		return nil, err
	}
	client := fullName(r.Authenticator.CName, r.Authenticator.CRealm)
	return &r, replays.add(client, r.EncryptedAuthenticator.Cipher, time.Now(), a.skew)
}

// decrypt accepts a ticket that one of the keys opens, as Java does. The service's name and the
// key's version lie outside the sealed part and prove nothing. An account may have several names,
// and a keytab that was made from a password often has the right key under a wrong version.
func (a *Acceptor) decrypt(t *messages.Ticket) error {
	if !slices.Contains(a.permitted, t.EncPart.EType) {
		return unsupportedType(t.EncPart.EType)
	}
	unreadable := a.reload()
	for _, e := range a.lastKeys.Load().Entries {
		if e.Key.KeyType == t.EncPart.EType && t.Decrypt(e.Key) == nil {
			t.SName.NameString = e.Principal.Components // gokrb5 derives the authenticator's key from the name
			return nil
		}
	}
	service := fullName(t.SName, t.Realm)
	return cmp.Or(unreadable, fmt.Errorf("no key in %s of %s decrypts the ticket for %.200q (key version %d, encryption type %d): "+
		"correct the name that the client asks for, or export the keytab again",
		a.path, a.principal, service, t.EncPart.KVNO, t.EncPart.EType))
}

func (a *Acceptor) checkAuthenticator(r *messages.APReq) error {
	claim, proven := r.Authenticator, r.Ticket.DecryptedEncPart
	switch off := time.Since(claim.CTime).Abs(); {
	case !claim.CName.Equal(proven.CName) || claim.CRealm != proven.CRealm:
		return errors.New("the authenticator and the ticket name different clients")
	case strings.ContainsAny(strings.Join(proven.CName.NameString, "")+proven.CRealm, "/@"):
		// As text, such a name could equal another principal's.
		return errors.New("a part of the client's name contains / or @")
	case off > a.skew:
		return fmt.Errorf("the client's clock is off by %v; clockskew allows %v", off.Round(time.Second), a.skew)
	case claim.Cksum.CksumType != chksumtype.GSSAPI || len(claim.Cksum.Checksum) < checksumSize:
		return errors.New("the authenticator was not made for GSSAPI")
	}
	for _, id := range []int32{proven.Key.KeyType, contextKey(r).KeyType} {
		if !slices.Contains(a.permitted, id) {
			return unsupportedType(id)
		}
	}
	return nil
}
