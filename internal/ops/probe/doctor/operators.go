// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// checkOperators reports the identities whose snapshot and restore jobs Apache ZooKeeper admits by the ACL of /,
// and paddock refuses (docs/reference/admin-server.md#permissions).
func (e *exam) checkOperators(s *server, v tree.View) {
	set := s.cfg.Admin
	decided := set.Operators != nil || set.OperatorsOnly
	if !set.Enabled || !set.Snapshot && !set.Restore || decided || s.cfg.SkipACL {
		return
	}
	inUse := v.ACLsInUse(v.Find(proto.ConfigPath))
	var names []string
	for _, admin := range v.ACLAt("/") {
		restricts := func(list []proto.ACL) bool {
			return acl.PermsOfEveryone(list) != proto.PermAll && !slices.Contains(list, admin)
		}
		if admin.Perms != proto.PermAll || !s.cfg.SessionRequireClientSASLAuth && !slices.ContainsFunc(inUse, restricts) {
			continue
		}
		id := admin.ID
		if admin.Scheme == acl.Digest {
			id, _, _ = strings.Cut(id, ":") // without the hash
		}
		names = append(names, admin.Scheme+":"+id)
	}
	if len(names) > 0 {
		advice := "Add the identities of such jobs to admin.operators."
		if slices.Contains(names, "world:anyone") { // admin.operators rejects that entry
			advice = "Give such jobs a digest, x509 or ip identity, and add it to admin.operators."
		}
		e.find(warning, "config", s, "admin.operators is not set, so snapshot and restore jobs of %s can be refused: "+
			"Apache ZooKeeper checks only the ACL of /, but paddock requires client access to every znode",
			strings.Join(names, " and ")).
			advise(advice + " If there are none, set admin.operatorsOnly=true.")
	}
}
