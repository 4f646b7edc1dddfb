// SPDX-License-Identifier: Apache-2.0

package api

import (
	"strings"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// An ACLEntry is one as a caller sends it.
type ACLEntry struct {
	Scheme   string  `json:"scheme"`
	ID       string  `json:"id"`
	Perms    *string `json:"perms"`
	Password string  `json:"password"`
}

// ParseACL refuses the slips that a server would take, and that lock everybody out.
func ParseACL(entries []ACLEntry) (list []zk.ACL, err error) {
	for _, e := range entries {
		if e.Perms == nil {
			return nil, BadRequest("an entry of an ACL needs perms")
		}
		a := zk.ACL{Scheme: e.Scheme, ID: e.ID}
		for _, letter := range *e.Perms {
			if acl.PermBit(letter) == 0 {
				return nil, BadRequest("%q is not one of the permissions cdrwa", letter)
			}
			a.Perms |= acl.PermBit(letter)
		}
		switch {
		case e.Password != "" && (a.Scheme != acl.Digest || strings.Contains(a.ID, ":")):
			return nil, BadRequest("an ACL entry with a password must have the scheme digest, " +
				"and a user name without a colon as its id")
		case e.Password != "":
			a.ID += ":" + acl.DigestHashes([]byte(a.ID + ":" + e.Password))[0]
		case acl.LacksHash(a): // the server would take a password or a mask, which nobody can match
			return nil, BadRequest("the id of a digest entry must be USER:HASH, or USER with a password")
		}
		list = append(list, a)
	}
	if list == nil {
		return nil, BadRequest("an ACL needs at least one entry")
	}
	return list, nil
}
