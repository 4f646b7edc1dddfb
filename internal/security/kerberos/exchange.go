// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/patype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// maxReferrals bounds the realms to which KDCs may pass a request on.
const maxReferrals = 6

var errWrongKey = errors.New("no key fits the one that the KDC has: export the keytab again")

// logIn gets a ticket-granting ticket with the keys of principal (RFC 4120, 3.1).
func (k *kdcs) logIn(ctx context.Context, principal string, keys *keytab.Keytab) (ticket, error) {
	name, realm := types.ParseSPNString(principal)
	request, err := messages.NewASReqForTGT(realm, k.conf, name)
	if err != nil {
		return ticket{}, err
	}
	body := &request.ReqBody
	if d := k.conf.LibDefaults.RenewLifetime; d > 0 {
		body.RTime = time.Now().UTC().Add(d) // gokrb5 always asks for two days
	}
	// The KDC may answer with any type that the request offers.
	body.EType = slices.DeleteFunc(slices.Clone(body.EType), func(id int32) bool { return firstOfType(keys, id) < 0 })
	var reply messages.ASRep
	err = k.ask(ctx, realm, &request, &reply)
	if refusedWith(err, errorcode.KDC_ERR_PREAUTH_REQUIRED, errorcode.KDC_ERR_PREAUTH_FAILED) {
		refusal, _ := errors.AsType[messages.KRBError](err)
		err = guarded(func() (err error) { // a damaged keytab may have a key of any length
			request.PAData, err = proveKey(keys, append(wantedTypes(refusal.EData), body.EType...))
			return err
		})
		if err == nil {
			err = k.ask(ctx, realm, &request, &reply)
		}
	}
	if refusedWith(err, errorcode.KDC_ERR_PREAUTH_FAILED) {
		return ticket{}, fmt.Errorf("%w (%v)", errWrongKey, err)
	}
	if err == nil {
		err = guarded(func() error { return k.open(&reply, request, keys) })
	}
	if err != nil {
		return ticket{}, err
	}
	return ticketOf(reply.KDCRepFields), nil
}

// firstOfType returns the index of the best key of an encryption type, or -1.
func firstOfType(keys *keytab.Keytab, id int32) int {
	for i, e := range keys.Entries {
		if e.Key.KeyType == id {
			return i
		}
	}
	return -1
}

// wantedTypes returns the encryption types in the data of a refusal, the best first (RFC 4120, 5.2.7.5).
func wantedTypes(data []byte) []int32 {
	var newer, older []int32
	guarded(func() error { // the types are only a hint
		var hints types.PADataSequence
		err := hints.Unmarshal(data)
		for _, hint := range hints {
			info2, _ := hint.GetETypeInfo2()
			for _, entry := range info2 {
				newer = append(newer, entry.EType)
			}
			info, _ := hint.GetETypeInfo()
			for _, entry := range info {
				older = append(older, entry.EType)
			}
		}
		return err
	})
	return append(newer, older...)
}

// proveKey seals the time with the best key of the first type that has one. It is the only
// attempt, since a KDC may lock the account after a few wrong ones.
func proveKey(keys *keytab.Keytab, wanted []int32) (types.PADataSequence, error) {
	for _, id := range wanted {
		i := firstOfType(keys, id)
		if i < 0 {
			continue
		}
		now, err := types.GetPAEncTSEncAsnMarshalled()
		if err != nil {
			return nil, err
		}
		sealed, err := crypto.GetEncryptedData(now, keys.Entries[i].Key, keyusage.AS_REQ_PA_ENC_TIMESTAMP, int(keys.Entries[i].KVNO))
		if err != nil {
			return nil, err
		}
		value, err := sealed.Marshal()
		return types.PADataSequence{{PADataType: patype.PA_ENC_TIMESTAMP, PADataValue: value}}, err
	}
	return nil, errWrongKey
}

// open decrypts and checks reply. It tries the keys of all versions: a keytab that was made
// from a password often has the right key under a wrong version.
func (k *kdcs) open(reply *messages.ASRep, request messages.ASReq, keys *keytab.Keytab) error {
	for _, e := range keys.Entries {
		if e.Key.KeyType != reply.EncPart.EType {
			continue
		}
		if _, err := crypto.DecryptEncPart(reply.EncPart, e.Key, keyusage.AS_REP_ENCPART); err != nil {
			continue
		}
		// Verify looks for the key by its exact name, its version and a time.
		e.Principal.Components, e.Principal.Realm = reply.CName.NameString, reply.CRealm
		e.KVNO, e.Timestamp = uint32(reply.EncPart.KVNO), time.Now()
		only := keytab.New()
		only.Entries = append(only.Entries, e)
		_, err := reply.Verify(k.conf, credentials.NewFromPrincipalName(reply.CName, reply.CRealm).WithKeytab(only), request)
		return err
	}
	return errWrongKey
}

// exchange gets a ticket for service in realm with a ticket-granting ticket of principal, or
// renews that one (RFC 4120, 3.3). It follows referrals to other realms (RFC 6806, 8).
func (k *kdcs) exchange(ctx context.Context, principal string, granting ticket, service types.PrincipalName, realm string, renew bool) (ticket, error) {
	name, _ := types.ParseSPNString(principal)
	for range 1 + maxReferrals {
		var reply messages.TGSRep
		err := guarded(func() error {
			request, err := messages.NewTGSReq(name, realm, k.conf, granting.sealed, granting.key, service, renew)
			if err != nil {
				return err
			}
			if err := k.ask(ctx, realm, &request, &reply); err != nil {
				return err
			}
			if err := reply.DecryptEncPart(granting.key); err != nil {
				return err
			}
			_, err = reply.Verify(k.conf, request)
			return err
		})
		if err != nil {
			return ticket{}, err
		}
		got := reply.DecryptedEncPart.SName // the name in the ticket is not sealed
		if slices.EqualFunc(got.NameString, service.NameString, sameName) {
			return ticketOf(reply.KDCRepFields), nil
		}
		if len(got.NameString) != 2 || got.NameString[0] != "krbtgt" {
			return ticket{}, fmt.Errorf("the KDC responded to a request for %s with a ticket for %.200q: "+
				"configure the service principal exactly as it is registered in the KDC",
				fullName(service, realm), fullName(got, realm))
		}
		granting, realm = ticketOf(reply.KDCRepFields), got.NameString[1]
	}
	return ticket{}, fmt.Errorf("the KDCs refer to more than %d other realms: check [domain_realm] of krb5.conf", maxReferrals)
}
