// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"slices"

	"paddock/internal/ops/znodes/value"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/web/console/api"
)

// The routes of this file neither read nor write a znode. The caller saves the result with the
// version of "theirs", so a third change is noticed like the second.

type textMerge struct {
	Base   string `json:"base"`
	Mine   string `json:"mine"`
	Theirs string `json:"theirs"`
}

func mergeTexts(r request, b *textMerge) error {
	return r.JSON(map[string]any{"sections": value.Merge(b.Base, b.Mine, b.Theirs)})
}

type aclMerge struct {
	Base   []znode.ACL    `json:"base"`
	Mine   []api.ACLEntry `json:"mine"`
	Theirs []znode.ACL    `json:"theirs"`
}

// mergeACLs has a section for each identity. It does not merge the permissions of one identity,
// because the result would be a grant that neither person has chosen.
func mergeACLs(r request, b *aclMerge) error {
	list, err := api.ParseACL(b.Mine)
	if err != nil {
		return err
	}
	type identity struct{ scheme, id string }
	var order []identity
	byIdentity := func(list []znode.ACL) map[identity][]znode.ACL {
		entries := map[identity][]znode.ACL{}
		for _, entry := range list {
			who := identity{entry.Scheme, entry.ID}
			entries[who] = append(entries[who], entry)
			if !slices.Contains(order, who) {
				order = append(order, who)
			}
		}
		return entries
	}
	theirs := byIdentity(b.Theirs)
	mine := byIdentity(znode.ACLOf(list))
	base := byIdentity(b.Base)
	var sections []value.Section[znode.ACL]
	for _, who := range order {
		sections = append(sections, value.MergePart(base[who], mine[who], theirs[who]))
	}
	return r.JSON(map[string]any{"sections": sections})
}
