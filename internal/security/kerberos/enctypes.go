// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"

	"paddock/internal/security/fips"
)

const (
	rc4  = etypeID.RC4_HMAC
	des3 = etypeID.DES3_CBC_SHA1_KD
)

var (
	aes = []int32{
		etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96,
		etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128,
	}
	weak      = []int32{des3, rc4} // deprecated by RFC 8429
	supported = slices.Concat(aes, weak)
)

// checkFIPS refuses all types. The usual ones need SHA-1, a peer chooses the type,
// and gokrb5 derives keys with code of its own.
func checkFIPS() error { return fips.Refuse("Kerberos") }

func isWeak(id int32) bool { return slices.Contains(weak, id) }

// setEncryptionTypes fills the three lists of d. A weak type needs allow_weak_crypto, as since
// Java 17, or its name in a list, which is enough for older versions.
func (p *profile) setEncryptionTypes(d *config.LibDefaults) {
	usual, permitted := aes, p.defaults["permitted_enctypes"]
	if allow := strings.ToLower(p.defaults["allow_weak_crypto"]); allow == "true" || allow == "yes" {
		usual = supported
	}
	list := func(key string) []int32 { return encryptionTypes(cmp.Or(p.defaults[key], permitted, "default"), usual) }
	d.PermittedEnctypeIDs = list("permitted_enctypes")
	d.DefaultTktEnctypeIDs, d.DefaultTGSEnctypeIDs = list("default_tkt_enctypes"), list("default_tgs_enctypes")
	if permitted == "" {
		d.PermittedEnctypeIDs = union(d.PermittedEnctypeIDs, d.DefaultTktEnctypeIDs, d.DefaultTGSEnctypeIDs)
	}
}

// encryptionTypes returns the supported types of a list such as "DEFAULT -aes128-cts". The weak
// ones come last, since a KDC chooses the first that it can.
func encryptionTypes(list string, usual []int32) []int32 {
	var ids []int32
	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(list, ",", " "))) {
		if named := typesNamed(strings.TrimLeft(word, "+-"), usual); word[0] == '-' {
			ids = slices.DeleteFunc(ids, func(id int32) bool { return slices.Contains(named, id) })
		} else {
			ids = union(ids, named)
		}
	}
	return union(slices.DeleteFunc(slices.Clone(ids), isWeak), ids)
}

func typesNamed(name string, usual []int32) []int32 {
	switch name {
	case "default":
		return usual
	case "aes":
		return aes
	case "rc4":
		return []int32{rc4}
	case "des3", "des3-cbc-sha1", "des3-hmac-sha1": // gokrb5 has other numbers for these than Java and MIT
		return []int32{des3}
	}
	if id := etypeID.ETypesByName[name]; slices.Contains(supported, id) {
		return []int32{id}
	}
	return nil
}

// union joins lists in their order, without repetitions.
func union(lists ...[]int32) (ids []int32) {
	for _, id := range slices.Concat(lists...) {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

func warnOfWeakTypes(log *slog.Logger, principal string, lists ...[]int32) {
	if slices.ContainsFunc(union(lists...), isWeak) {
		log.Warn("krb5.conf permits RC4 or 3DES, which are weak; change to AES keys and permit only those", "principal", principal)
	}
}

const typesHint = "RC4 and 3DES need allow_weak_crypto or their names in its enctypes; DES and Camellia are not supported"

func unsupportedType(id int32) error {
	return fmt.Errorf("encryption type %d is not a supported type that krb5.conf permits (%s)", id, typesHint)
}
