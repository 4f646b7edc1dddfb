// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"fmt"
	"slices"

	"paddock/auth"
	"paddock/jute"
)

// reserved lists the names that an added scheme cannot have, even if the built-in one is off.
var reserved = []string{"", World, Auth, Super, IP, Digest, SASL, X509, Ensemble}

// addCustom indexes the added schemes by name.
func (a *Authority) addCustom(schemes []auth.Scheme) error {
	a.custom = map[string]auth.Scheme{}
	for _, s := range schemes {
		name := s.Name()
		if slices.Contains(reserved, name) || a.custom[name] != nil {
			return fmt.Errorf("acl: the name %q of a custom authentication scheme is reserved or already registered",
				name)
		}
		a.custom[name] = s
	}
	return nil
}

// authenticateCustom is Authenticate for an added scheme.
func (a *Authority) authenticateCustom(scheme string, r auth.Request, has []ID) ([]ID, Outcome) {
	ids := a.custom[scheme].Authenticate(r)
	// Two ids that the wire changes could be the same one at the leader.
	changes := func(id string) bool { return jute.Normalize([]byte(id)) != id }
	if len(ids) == 0 || slices.ContainsFunc(ids, changes) {
		return has, Refused
	}
	for _, id := range ids {
		has = with(has, ID{scheme, id})
	}
	return has, Granted
}

// MayBlock reports whether Authenticate may block, as that of an added scheme may.
func (a *Authority) MayBlock() bool { return len(a.custom) > 0 }
