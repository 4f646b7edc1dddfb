// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"paddock/internal/security/jaas"
)

// A ticket comes with what its holder knows about it. The zero value is not valid.
type ticket struct {
	sealed          messages.Ticket
	key             types.EncryptionKey
	end, renewUntil time.Time
}

func ticketOf(reply messages.KDCRepFields) ticket {
	part := reply.DecryptedEncPart
	return ticket{sealed: reply.Ticket, key: part.Key, end: part.EndTime, renewUntil: part.RenewTill}
}

func (t ticket) valid() bool { return time.Now().Before(t.end) }

func grantingService(realm string) types.PrincipalName {
	return types.NewPrincipalName(nametype.KRB_NT_SRV_INST, "krbtgt/"+realm)
}

// A source gets the tickets of one principal. It reads its files at every use, so they may
// be replaced. Only one goroutine may use it.
type source struct {
	conf          settings
	kdcs          *kdcs
	principal     string
	keytab, cache string // paths, empty if not used
}

// newSource checks that e names a usable ticket cache or keytab.
func newSource(e jaas.Entry, c Config) (*source, error) {
	conf, err := c.load()
	if err != nil {
		return nil, err
	}
	s := &source{conf: conf, kdcs: newKDCs(conf)}
	if s.principal, err = ownPrincipal(e, c.Host, conf.LibDefaults.DefaultRealm); err != nil {
		return nil, err
	}
	if enabled(e, "useKeyTab") {
		s.keytab = keytabPath(e, conf)
	}
	if enabled(e, "useTicketCache") {
		s.cache = cachePath(e)
		_, owner, err := readCache(s.cache, s.principal)
		if s.keytab == "" && owner != s.principal && sameName(owner, s.principal) {
			_, _, err = readCache(s.cache, owner) // the identity is that of the ticket
		}
		if err == nil || s.keytab == "" {
			s.principal = owner
			return s, err
		}
	}
	switch {
	case s.keytab == "":
		return nil, errors.New("a Kerberos login needs useKeyTab=true or useTicketCache=true")
	case s.principal == "" || s.principal == anyPrincipal:
		return nil, errors.New("a Kerberos login with a keytab needs a principal")
	}
	_, err = readKeytab(s.keytab, s.principal, conf.LibDefaults.DefaultTktEnctypeIDs)
	return s, err
}

// granting returns a ticket-granting ticket to follow old: a later one from the cache, a
// new one for the keytab, or old renewed.
func (s *source) granting(ctx context.Context, old ticket) (t ticket, err error) {
	if s.cache != "" {
		if t, _, err = readCache(s.cache, s.principal); err == nil && t.end.After(old.end) {
			return t, nil
		}
	}
	if s.keytab != "" {
		return s.logIn(ctx)
	}
	if old.valid() && old.renewUntil.After(old.end) {
		return s.kdcs.exchange(ctx, s.principal, old, old.sealed.SName, old.sealed.Realm, true)
	}
	return ticket{}, cmp.Or(err, errors.New("the ticket is not renewable any further; run kinit"))
}

func (s *source) logIn(ctx context.Context) (ticket, error) {
	keys, err := readKeytab(s.keytab, s.principal, s.conf.LibDefaults.DefaultTktEnctypeIDs)
	if err != nil {
		return ticket{}, err
	}
	t, err := s.kdcs.logIn(ctx, s.principal, keys)
	if errors.Is(err, errWrongKey) {
		err = fmt.Errorf("keytab %s, principal %s: %w", s.keytab, s.principal, err)
	}
	return t, err
}

// service returns a ticket for a service. Without a realm in its name, the service is in
// the realm of its host's domain, or else in ours.
func (s *source) service(ctx context.Context, granting ticket, service string) (t ticket, err error) {
	name, realm := types.ParseSPNString(service)
	_, host, _ := Split(service)
	_, _, ours := Split(s.principal)
	ofDomain := s.conf.ResolveRealm(strings.ToLower(host))
	realm = cmp.Or(realm, ofDomain, ours)
	if realm != ours {
		if granting, err = s.kdcs.exchange(ctx, s.principal, granting, grantingService(realm), ours, false); err != nil {
			return t, err
		}
	}
	t, err = s.kdcs.exchange(ctx, s.principal, granting, name, realm, false)
	if id := t.key.KeyType; isWeak(id) && !slices.Contains(s.conf.LibDefaults.DefaultTGSEnctypeIDs, id) {
		return ticket{}, unsupportedType(id)
	}
	return t, err
}
