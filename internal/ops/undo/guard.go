// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// While a counter takes several transactions to rise, other clients would get old numbers. They
// may have the same login as the command. So only a key may create children meanwhile. That is a
// digest identity whose password comes from Options.Digest, so that a later run has it too.
const keyUser = "paddock-undo:"

func (p *Plan) key() []byte {
	return fmt.Appendf(nil, "%s%x", keyUser, sha256.Sum256([]byte(p.Digest)))
}

func isKey(a zk.ACL) bool { return a.Scheme == "digest" && strings.HasPrefix(a.ID, keyUser) }

// keyIndex returns the place of the key in the interim ACL, or -1.
func (j *job) keyIndex() int {
	if closed := noCreate(j.acl); extends(j.interimACL, closed) && isKey(j.interimACL[len(closed)]) {
		return len(closed)
	}
	return -1
}

func (j *job) hasKey() bool { return j.keyIndex() >= 0 }

// guardCounter keeps other clients from creating children of a new znode. An existing znode is
// in use and stays open.
func (p *Plan) guardCounter(ctx context.Context, j *job) error {
	if !j.create {
		if !extends(j.interimACL, noCreate(j.acl)) || !j.hasKey() && p.ids.mayCreate(j.acl) {
			p.warn(warnSlowCount, j)
		}
		return nil
	}
	if err := p.whoAmI(ctx); err != nil {
		return err
	}
	const refusal = "%s must refuse other clients' creates while its sequence counter rises, which needs a login%s: " +
		"add --auth digest:USER:PASSWORD with any new name, or %s"
	switch {
	case !p.ids.loggedIn():
		return fmt.Errorf(refusal, j.path, "", "--no-counters")
	case p.Digest != "":
		longest := slices.MaxFunc(acl.DigestHashes(p.key()), func(a, b string) int { return len(a) - len(b) }) // see nameKey
		key := zk.ACL{Perms: zk.PermAll, Scheme: "digest", ID: keyUser + longest}
		j.beginWith(append(noCreate(j.acl), key), zk.PermAll&^zk.PermCreate)
	case p.ClientsStopped || !p.ids.mayCreate(j.acl):
		j.beginWith(noCreate(j.acl), zk.PermAll)
	default:
		return fmt.Errorf(refusal, j.path, " that they do not share", "--clients-stopped")
	}
	return nil
}

// mayCreate reports whether list may let a client with these identities create children, from any address.
func (ids identities) mayCreate(list []zk.ACL) bool {
	return slices.ContainsFunc(list, func(a zk.ACL) bool {
		return a.Perms&zk.PermCreate != 0 && (a.Scheme == "world" || a.Scheme == "ip" || ids.match(a))
	})
}

// addKey gives the session the key, if this run or an earlier one guards a znode with it.
func (w *writer) addKey(ctx context.Context) error {
	if w.Digest == "" || !slices.ContainsFunc(w.jobs, (*job).hasKey) {
		return nil
	}
	w.hashes = acl.DigestHashes(w.key())
	return w.c.AddAuth(ctx, "digest", w.key())
}

// nameKey puts a hash of the key into the ACLs of the batch's guarded creates, and reports
// whether there are any. No request returns the server's algorithm. With a wrong one the batch
// fails whole, because it also creates a child.
func (w *writer) nameKey(batch []piece) (found bool) {
	for _, p := range batch {
		if i := p.job.keyIndex(); p.create && i >= 0 {
			p.job.interimACL[i].ID, found = keyUser+w.hashes[0], true
		}
	}
	return found
}
