// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"path"
	"slices"

	"paddock/internal/ops/history/past"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// OfValue returns a Target that gives one existing znode the value of old, whatever has happened to it since.
// then has the ACLs that its listed ancestors had at that time. now has the present ones of those above the chroot.
func OfValue(files *past.Files, old *past.Znode, then, now map[string][]zk.ACL) *Target {
	state := &znode{path: old.Path, data: old.Data, acl: old.ACL}
	for at, list := range then {
		if !acl.IsPublic(list) {
			state.closedAbove = append(state.closedAbove, at)
		}
	}
	t := &Target{root: old.Path, kinds: Kinds{Values: true}, oneValue: true, files: files, memory: &files.Memory}
	t.records = []*record{{path: old.Path, value: track{first: state}}}
	for at := old.Path; at != "/"; {
		at = path.Dir(at)
		r := &record{path: at}
		if list := now[at]; list != nil {
			r.known = &znode{path: at, acl: list}
		}
		t.records = append(t.records, r)
	}
	slices.Reverse(t.records)
	return t
}

// decideValue decides on a path of a Target from OfValue.
func (p *Plan) decideValue(j *job) {
	old := j.value.first
	switch {
	case old == nil: // an ancestor
	case j.have == nil:
		j.left = DeletedLater
	case !sameValue(old, j.have) && !p.replaceValue(j, old, old.data):
		j.left = Exposed
	}
}
