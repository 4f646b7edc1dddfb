// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"paddock/internal/jaas"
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
// be replaced. Only one goroutine may use it: gokrb5 shuffles conf's KDCs in place.
type source struct {
	conf          *config.Config
	principal     string
	keytab, cache string // paths, empty if not used
}

// newSource checks that e names a usable ticket cache or key tab.
func newSource(e jaas.Entry, c Config) (*source, error) {
	conf, err := c.load()
	if err != nil {
		return nil, err
	}
	s := &source{conf: conf}
	if s.principal, err = ownPrincipal(e, c.Host, conf.LibDefaults.DefaultRealm); err != nil {
		return nil, err
	}
	if enabled(e, "useKeyTab") {
		s.keytab = keytabPath(e, conf)
	}
	if enabled(e, "useTicketCache") {
		s.cache = cachePath(e)
		_, owner, err := readCache(s.cache, s.principal)
		if err == nil || s.keytab == "" {
			s.principal = owner
			return s, err
		}
	}
	switch {
	case s.keytab == "":
		return nil, errors.New("a Kerberos login needs useKeyTab=true or useTicketCache=true")
	case s.principal == "" || s.principal == anyPrincipal:
		return nil, errors.New("a Kerberos login with a key tab needs a principal")
	}
	_, err = readKeytab(s.keytab, s.principal, conf.LibDefaults.DefaultTktEnctypeIDs)
	return s, err
}

// granting returns a ticket-granting ticket to follow old: a later one from the cache, a
// new one for the key tab, or old renewed.
func (s *source) granting(old ticket) (t ticket, err error) {
	if s.cache != "" {
		if t, _, err = readCache(s.cache, s.principal); err == nil && t.end.After(old.end) {
			return t, nil
		}
	}
	if s.keytab != "" {
		return s.logIn()
	}
	if old.valid() && old.renewUntil.After(old.end) {
		return s.exchange(old, old.sealed.SName, old.sealed.Realm, true)
	}
	return ticket{}, cmp.Or(err, errors.New("the ticket is not renewable any further; run kinit"))
}

func (s *source) logIn() (t ticket, err error) {
	keys, err := readKeytab(s.keytab, s.principal, s.conf.LibDefaults.DefaultTktEnctypeIDs)
	if err != nil {
		return t, err
	}
	name, realm := types.ParseSPNString(s.principal)
	request, err := messages.NewASReqForTGT(realm, s.conf, name)
	if err != nil {
		return t, err
	}
	// The KDC may answer with any type that the request offers.
	request.ReqBody.EType = slices.DeleteFunc(slices.Clone(request.ReqBody.EType), func(id int32) bool {
		_, _, err := keys.GetEncryptionKey(name, realm, 0, id)
		return err != nil
	})
	return s.ask(keys, func(c *client.Client) (messages.KDCRepFields, error) {
		reply, err := c.ASExchange(realm, request, 0)
		if err != nil && renumber(keys, err) {
			reply, err = c.ASExchange(realm, request, 0)
		}
		return reply.KDCRepFields, err
	})
}

var missingVersion = regexp.MustCompile(`matching key not found in keytab.* kvno: ([1-9]\d*)`)

// renumber gives all keys the version that gokrb5 has not found, and reports whether err names one.
// A key tab that was made from a password often has the right key under a wrong version.
func renumber(keys *keytab.Keytab, err error) bool {
	match := missingVersion.FindStringSubmatch(err.Error())
	if match == nil {
		return false
	}
	version, _ := strconv.ParseUint(match[1], 10, 32)
	for i := range keys.Entries {
		keys.Entries[i].KVNO = uint32(version)
	}
	return true
}

// service returns a ticket for a service. Without a realm in its name, the service is in
// the realm of its host's domain, or else in ours.
func (s *source) service(granting ticket, service string) (t ticket, err error) {
	name, realm := types.ParseSPNString(service)
	_, host, _ := Split(service)
	_, _, ours := Split(s.principal)
	if realm = cmp.Or(realm, s.conf.ResolveRealm(host), ours); realm != ours {
		if granting, err = s.exchange(granting, grantingService(realm), ours, false); err != nil {
			return t, err
		}
	}
	t, err = s.exchange(granting, name, realm, false)
	if id := t.key.KeyType; isWeak(id) && !slices.Contains(s.conf.LibDefaults.DefaultTGSEnctypeIDs, id) {
		return ticket{}, unsupportedType(id)
	}
	return t, err
}

func (s *source) exchange(granting ticket, name types.PrincipalName, realm string, renew bool) (ticket, error) {
	return s.ask(keytab.New(), func(c *client.Client) (messages.KDCRepFields, error) {
		_, reply, err := c.TGSREQGenerateAndExchange(name, realm, granting.sealed, granting.key, renew)
		return reply.KDCRepFields, err
	})
}

// ask runs one exchange with the KDC. A longer-lived gokrb5 client would renew tickets
// itself, but without reading a replaced key tab or cache.
func (s *source) ask(keys *keytab.Keytab, exchange func(*client.Client) (messages.KDCRepFields, error)) (t ticket, err error) {
	name, realm := types.ParseSPNString(s.principal)
	// Active Directory does not answer the negotiation of FAST as gokrb5 expects.
	c := client.NewWithKeytab(name.PrincipalNameString(), realm, keys, s.conf, client.DisablePAFXFAST(true))
	defer c.Destroy()
	err = guarded(func() error {
		reply, err := exchange(c)
		if err == nil {
			t = ticketOf(reply)
		}
		return err
	})
	return t, err
}
