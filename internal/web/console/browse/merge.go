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

	ByMembers bool           `json:"byMembers"`
	Choices   []value.Choice `json:"choices"`
}

func mergeTexts(r request, b *textMerge) error {
	for _, c := range b.Choices {
		if c != value.KeepTheirs && c != value.KeepMine && c != value.KeepBoth {
			return api.BadRequest("each merge conflict choice must be theirs, mine or both")
		}
	}
	theirs := compareTexts(b.Base, b.Theirs)
	if b.ByMembers {
		if text, conflicts, isJSON := value.MergeJSON(b.Base, b.Mine, b.Theirs, b.Choices); isJSON {
			members := map[string]any{"text": text, "conflicts": append([]value.MemberConflict{}, conflicts...)}
			return r.JSON(map[string]any{"sections": []any{}, "members": members, "theirChange": theirs})
		}
	}
	return r.JSON(map[string]any{"sections": value.Merge(b.Base, b.Mine, b.Theirs), "theirChange": theirs})
}

func compareTexts(a, b string) value.Diff {
	view := value.View{Format: value.Text, Charset: value.UTF8, Packing: value.Plain}
	return value.Compare(value.Open([]byte(a), view), value.Open([]byte(b), view))
}

type aclMerge struct {
	Base   []znode.ACL    `json:"base"`
	Mine   []api.ACLEntry `json:"mine"`
	Theirs []znode.ACL    `json:"theirs"`
}

func mergeACLs(r request, b *aclMerge) error {
	list, err := api.ParseACL(b.Mine)
	if err != nil {
		return err
	}
	identify := func(a znode.ACL) identity { return identity{a.Scheme, a.ID} }
	sections := mergeByIdentity(b.Base, znode.ACLOf(list), b.Theirs, identify)
	return r.JSON(map[string]any{"sections": sections, "theirChange": compareTexts(aclText(b.Base), aclText(b.Theirs))})
}

type identity struct{ scheme, id string }

// mergeByIdentity has a section for each identity. It does not merge the permissions of one identity,
// because the result would be a grant that neither person has chosen.
func mergeByIdentity[T comparable](base, mine, theirs []T, identify func(T) identity) (sections []value.Section[T]) {
	var order []identity
	byIdentity := func(list []T) map[identity][]T {
		entries := map[identity][]T{}
		for _, entry := range list {
			who := identify(entry)
			entries[who] = append(entries[who], entry)
			if !slices.Contains(order, who) {
				order = append(order, who)
			}
		}
		return entries
	}
	inTheirs := byIdentity(theirs)
	inMine := byIdentity(mine)
	inBase := byIdentity(base)
	for _, who := range order {
		sections = append(sections, value.MergePart(inBase[who], inMine[who], inTheirs[who]))
	}
	return sections
}
