// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"paddock/internal/test/kdctest"
)

// relay passes requests to k, and lets change see its answers.
func relay(k *kdctest.KDC, change func(answer []byte) []byte) behaviour {
	return func(request []byte) []byte {
		c, err := net.Dial("tcp", k.Addr)
		if err != nil {
			return nil
		}
		defer c.Close()
		answer, _ := overTCP(c, request)
		return framed(change(answer))
	}
}

func loginThrough(t *testing.T, k *kdctest.KDC, keys string, addrs ...string) *Login {
	l := must(NewLogin(withKeytab(alice, keys), Config{File: k.Conf, Realm: realm, KDC: strings.Join(addrs, ":")}, nil))
	t.Cleanup(l.Close)
	return l
}

// A KDC may name the version of the client's key in its reply. MIT's does not, so a relay adds one.
func TestKerberosKeyUnderAnotherVersion(t *testing.T) {
	k := kdctest.Start(t)
	proxy := (&stage{t: t}).play("relay", nil, relay(k, func(answer []byte) []byte {
		if reply := new(messages.ASRep); reply.Unmarshal(answer) == nil {
			reply.EncPart.KVNO = 17
			return must(reply.Marshal())
		}
		return answer
	}))
	wantAlice(t, loginThrough(t, k, k.Keytab(alice), proxy), acceptorOf(k))
}

func TestKerberosStandbyIsAskedOnlyInAnOutage(t *testing.T) {
	k, s := kdctest.Start(t), &stage{t: t}
	a, keys := acceptorOf(k), k.Keytab(alice)
	standby := s.play("standby", nil, relay(k, func(answer []byte) []byte { return answer }))
	for range 10 {
		wantAlice(t, loginThrough(t, k, keys, k.Addr, standby), a)
	}
	if asked := s.take(); asked != "" {
		t.Errorf("asked %s", asked)
	}
	wantAlice(t, loginThrough(t, k, keys, s.play("down", nil, nil), standby), a)
}

func TestKerberosRecordedAnswerIsRefused(t *testing.T) {
	k := kdctest.Start(t)
	var recorded []byte
	proxy := (&stage{t: t}).play("relay", nil, relay(k, func(answer []byte) []byte {
		if new(messages.ASRep).Unmarshal(answer) != nil {
			return answer
		}
		if recorded == nil {
			recorded = answer
		}
		return recorded
	}))
	a, keys := acceptorOf(k), k.Keytab(alice)
	wantAlice(t, loginThrough(t, k, keys, proxy), a)
	wantError(t, converse(loginThrough(t, k, keys, proxy).Client(t.Context(), service), a.Server()), "nonce")
}

func TestKerberosWrongKey(t *testing.T) {
	k := kdctest.Start(t)
	a, stale := acceptorOf(k), keytabFile(t, newKeytab("alice", aes[0]))
	right := k.Keytab(alice)
	for _, flag := range []string{"+requires_preauth", "-requires_preauth"} {
		k.Admin("modprinc", flag, "alice")
		k.Admin("modprinc", flag, service)
		wantAlice(t, loginThrough(t, k, right, k.Addr), a)
		err := converse(loginThrough(t, k, stale, k.Addr).Client(t.Context(), service), a.Server())
		wantError(t, err, "keytab "+stale+", principal "+alice+": "+errWrongKey.Error())
	}
}

func TestKerberosOwnNameInAnotherCase(t *testing.T) {
	k := kdctest.Start(t)
	a := acceptorOf(k)
	respelt := strings.NewReplacer("alice", "ALICE", realm, strings.ToLower(realm)).Replace(string(must(os.ReadFile(k.Keytab(alice)))))
	wantAlice(t, loginThrough(t, k, file(t, respelt), k.Addr), a)

	k.Keytab("ALICE")
	k.Admin("cpw", "-randkey", "ALICE") // another principal, with a later version
	both := k.Keytab("ALICE", "alice")
	wantAlice(t, loginThrough(t, k, both, k.Addr), a)

	l, _ := startLogin(t, withCache(k.Cache("alice"), "principal=Alice"), k.Conf)
	wantAlice(t, l, a)
	l, _ = startLogin(t, withKeytab(alice, both, "useTicketCache=true", "ticketCache="+k.Cache("ALICE")), k.Conf)
	wantAlice(t, l, a)
}

func TestKerberosRenewLifetime(t *testing.T) {
	k := kdctest.Start(t)
	conf := Config{File: withDefaults(t, k.Conf, "ticket_lifetime = 1H\nrenew_lifetime = 3H")}
	got := must(must(newSource(withKeytab(alice, k.Keytab(alice)), conf)).logIn(t.Context()))
	if end, until := time.Until(got.end).Round(time.Hour), time.Until(got.renewUntil).Round(time.Hour); end != time.Hour || until != 3*time.Hour {
		t.Errorf("the ticket lasts %v and is renewable for %v", end, until)
	}
}

// Active Directory answers for a service of another domain with a ticket for that domain's KDC.
func TestReferrals(t *testing.T) {
	i, _ := newIssuer(t)
	granting := i.issue()
	grants := func(name types.PrincipalName) behaviour {
		return func(data []byte) []byte {
			var request messages.TGSReq
			request.Unmarshal(data)
			body, now, sealed := request.ReqBody, time.Now().UTC(), granting.sealed
			sealed.Realm = body.Realm
			part := messages.EncKDCRepPart{Key: granting.key, Nonce: body.Nonce, Flags: types.NewKrbFlags(),
				AuthTime: now, EndTime: now.Add(time.Hour), SRealm: body.Realm, SName: name}
			reply := messages.TGSRep{KDCRepFields: messages.KDCRepFields{PVNO: 5, MsgType: msgtype.KRB_TGS_REP, CRealm: realm, CName: body.CName,
				Ticket: sealed, EncPart: must(crypto.GetEncryptedData(must(part.Marshal()), granting.key, keyusage.TGS_REP_ENCPART_SESSION_KEY, 0))}}
			return framed(must(reply.Marshal()))
		}
	}
	name, _ := types.ParseSPNString(service)
	respelt, _ := types.ParseSPNString(strings.ToUpper(service))
	other, _ := types.ParseSPNString("HTTP/elsewhere")
	for _, tc := range []struct {
		theirs types.PrincipalName
		want   string
	}{{name, ""}, {respelt, ""}, {grantingService(realm), "more than 6 other realms"}, {other, `a ticket for "HTTP/elsewhere@B.TEST"`}} {
		theirs, want := tc.theirs, tc.want
		s := &stage{t: t}
		conf := Config{Realm: realm, KDC: s.play("ours", nil, grants(grantingService("B.TEST"))),
			File: file(t, "[libdefaults]\nudp_preference_limit = 1\n[realms]\nB.TEST = {\nkdc = "+s.play("theirs", nil, grants(theirs))+"\n}")}
		k := newKDCs(must(conf.load()))
		k.timeout = time.Minute
		got, err := k.exchange(t.Context(), alice, granting, name, realm, false)
		wantError(t, err, want)
		if err == nil && got.sealed.Realm != "B.TEST" {
			t.Errorf("got a ticket of %s", got.sealed.Realm)
		}
	}
}
