// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"paddock/proto"
)

// Named is like Allowed, but only the super user and the entries that name an identity count.
// An entry for the world does not, nor does SkipACL.
func (a *Authority) Named(list []proto.ACL, perm int32, ids []ID) bool {
	return a.entitled(slices.DeleteFunc(slices.Clone(list), func(e proto.ACL) bool { return e.Scheme == World }), perm, ids)
}

// Among reports whether ids are the super user's, or match one of entries as they would in an ACL.
func (a *Authority) Among(entries, ids []ID) bool {
	list := make([]proto.ACL, len(entries))
	for i, e := range entries {
		list[i] = proto.ACL{Perms: proto.PermAll, Scheme: e.Scheme, ID: e.ID}
	}
	return a.Named(list, proto.PermAll, ids)
}

// ParseEntries reads "scheme:id,scheme:id" with the schemes digest, ip and x509. It refuses an
// entry that no client could match. The result is not nil, and an error quotes no entry.
func (a *Authority) ParseEntries(text string) ([]ID, error) {
	entries := []ID{}
	for i, entry := range splitEntries(text) {
		scheme, id, _ := strings.Cut(entry, ":")
		if err := a.CheckNamed(scheme, id); err != nil {
			return nil, fmt.Errorf("entry %d %w", i+1, err)
		}
		entries = append(entries, ID{scheme, id})
	}
	return entries, nil
}

var (
	nextAttribute = regexp.MustCompile(`^[\w.]+=`)
	withPerms     = regexp.MustCompile(`:[cdrwa]{1,5}$`)

	// asPrinted matches the form of subjectName. An identity is compared as text, so no other spelling could match.
	asPrinted = regexp.MustCompile(`(?s)^((CN|C|L|ST|STREET|O|OU|UID|DC)=(([^ ,+;"\\]|\\.)([^,+;"\\]|\\.)*)?([,+]|$)|[\d.]+=#[\da-f]+([,+]|$))+$`)
)

// splitEntries splits text at its commas, except those inside the subject of a certificate.
func splitEntries(text string) (entries []string) {
	escaped := false // the last comma
	for part := range strings.SplitSeq(text, ",") {
		last, trimmed := len(entries)-1, strings.TrimSpace(part)
		inSubject := last >= 0 && strings.HasPrefix(entries[last], X509+":")
		switch {
		case inSubject && escaped:
			entries[last] += "," + strings.TrimRight(part, " \t")
		case inSubject && nextAttribute.MatchString(trimmed):
			entries[last] += "," + trimmed
		case trimmed != "":
			entries = append(entries, trimmed)
		}
		escaped = (len(part)-len(strings.TrimRight(part, `\`)))%2 == 1
	}
	return entries
}

// CheckNamed returns an error if no client could have the identity. The error is a predicate without a subject.
func (a *Authority) CheckNamed(scheme, id string) error {
	switch scheme {
	case Digest:
		_, hash, _ := strings.Cut(id, ":")
		if !a.opt.DigestEnabled {
			return errors.New("has the scheme digest, which is switched off")
		}
		length := base64.StdEncoding.EncodedLen(a.hash.Size()) // to compute a hash may panic in the strict FIPS mode
		if _, err := base64.StdEncoding.DecodeString(hash); err != nil || len(hash) != length {
			return errors.New("must be digest:USER:HASH, with the hash of USER:PASSWORD in base64, and without permissions")
		}
	case IP:
		if !validIP(id) {
			return errors.New("must be ip:ADDRESS or ip:ADDRESS/BITS, without permissions")
		}
	case X509:
		if id == "" || a.opt.X509SAN == nil && (!validX500Name(id) || withPerms.MatchString(id)) {
			return errors.New("must be x509:SUBJECT, such as x509:CN=backup,O=Shop, without permissions")
		}
		if a.opt.X509SAN == nil && !asPrinted.MatchString(id) {
			return errors.New("must spell the subject as whoami of the shell prints it, such as x509:CN=backup,O=Shop")
		}
	default:
		return errors.New("must begin with the scheme digest, ip or x509")
	}
	return nil
}
