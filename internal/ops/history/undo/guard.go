// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// While a counter takes several transactions to rise, other clients would get old numbers. They
// may have the same login as the command. So only a key may create children meanwhile. That is a
// digest identity whose password comes from the session's first digest login, so that a later run has it too.
const keyUser = "paddock-undo:"

func (p *Plan) key() []byte {
	return fmt.Appendf(nil, "%s%x", keyUser, sha256.Sum256([]byte(p.Rights.Digests[0])))
}

func isKey(a zk.ACL) bool { return a.Scheme == "digest" && strings.HasPrefix(a.ID, keyUser) }

// keyIndex returns the place of the key in the interim ACL, or -1.
func keyIndex(w *subtree.Write) int {
	if closed := noCreate(w.ACL); extends(w.Interim, closed) && isKey(w.Interim[len(closed)]) {
		return len(closed)
	}
	return -1
}

func hasKey(w *subtree.Write) bool { return keyIndex(w) >= 0 }

// guardCounter keeps other clients from creating children of a new znode. An existing znode is
// in use and stays open.
func (p *Plan) guardCounter(ctx context.Context, w *subtree.Write) error {
	if !w.Create {
		if !extends(w.Interim, noCreate(w.ACL)) || !hasKey(w) && p.othersMayCreate(w.ACL) {
			p.warn(warnSlowCount, w.Path)
		}
		return nil
	}
	if err := p.Identify(ctx); err != nil {
		return err
	}
	refuse := func(which, alternative string) error {
		return fmt.Errorf("%s needs a temporary ACL to block other clients' creates while its sequence counter is "+
			"restored, and that ACL needs a login%s: %s", w.Path, which,
			p.advise("add an --auth-file that contains digest:USER:PASSWORD with any unused user name"+alternative,
				"add digest credentials with any unused user name"))
	}
	switch {
	case !p.Rights.LoggedIn():
		return refuse("", "")
	case len(p.Rights.Digests) > 0:
		longest := slices.MaxFunc(acl.DigestHashes(p.key()), func(a, b string) int { return len(a) - len(b) }) // see addKey
		key := zk.ACL{Perms: zk.PermAll, Scheme: "digest", ID: keyUser + longest}
		p.BeginWith(w, append(noCreate(w.ACL), key), zk.PermAll&^zk.PermCreate)
		w.Probe = true
	case p.opt.ClientsStopped || !p.othersMayCreate(w.ACL):
		p.BeginWith(w, noCreate(w.ACL), zk.PermAll)
	default:
		return refuse(" that they do not share", ", or --clients-stopped")
	}
	return nil
}

// othersMayCreate reports whether list may let a client with the session's login create children, from any address.
func (p *Plan) othersMayCreate(list []zk.ACL) bool {
	return slices.ContainsFunc(list, func(a zk.ACL) bool {
		return a.Perms&zk.PermCreate != 0 && (a.Scheme == "world" || a.Scheme == "ip" || p.Rights.Named(a))
	})
}

// addKey gives the session the key, if this run or an earlier one guards a znode with it. No request
// returns the server's algorithm for the hash. With a wrong one the probe fails, and the next is tried.
func (p *Plan) addKey(ctx context.Context) error {
	guarded := slices.DeleteFunc(slices.Clone(p.Writes), func(w *subtree.Write) bool { return !hasKey(w) })
	if len(p.Rights.Digests) == 0 || len(guarded) == 0 {
		return nil
	}
	hashes := acl.DigestHashes(p.key())
	nextHash := func() {
		for _, w := range guarded {
			if w.Create {
				w.Interim[keyIndex(w)].ID = keyUser + hashes[0]
			}
		}
		hashes = hashes[1:]
	}
	nextHash()
	p.Retry = func(err error) bool {
		e, _ := errors.AsType[*zk.Error](err)
		again := errors.Is(err, zk.ErrNoAuth) && path.Base(e.Path) == subtree.ScratchName && len(hashes) > 0
		if again {
			nextHash()
		}
		return again
	}
	return p.Client.AddAuth(ctx, "digest", p.key())
}

// noCreate returns list without the permission to create. Like the server, it drops repeated entries.
func noCreate(list []zk.ACL) (closed []zk.ACL) {
	for _, a := range list {
		if a.Perms &^= zk.PermCreate; !slices.Contains(closed, a) {
			closed = append(closed, a)
		}
	}
	return closed
}

func extends(list, base []zk.ACL) bool {
	return len(list) > len(base) && slices.Equal(list[:len(base)], base)
}

// unfinished reports whether have is what an earlier run made of want for the time of its writes.
func (p *Plan) unfinished(want, have []zk.ACL) bool {
	if p.Rights.IsInterim(slices.DeleteFunc(slices.Clone(have), isKey), want) {
		return true
	}
	if !extends(have, want) { // releases up to 0.13.0 left no mark
		want = noCreate(want)
	}
	foreign := func(a zk.ACL) bool { return a.Perms|zk.PermCreate != zk.PermAll || !p.Rights.Named(a) && !isKey(a) }
	return extends(have, want) && !slices.ContainsFunc(have[len(want):], foreign)
}
