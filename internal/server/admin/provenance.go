// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"net/url"

	"paddock/internal/data/lineage"
)

// provenance tells a restore by which transactions it can know the files of this ensemble. It names no znode.
func (a *Admin) provenance(url.Values) (Object, error) {
	if !a.hasTree() {
		return nil, ErrNotServing
	}
	var own lineage.Lineage
	if l := a.health().LineageStatus.Lineage; l != nil {
		own = *l
	}
	v := a.src.Pipeline.Tree().View(0)
	defer v.Close()
	var znodes lineage.Znodes
	for child := range v.EachChild(v.Find("/")) {
		if len(znodes.Created) == lineage.MaxZnodes {
			break
		}
		znodes.Add(v.Stat(child))
	}
	return Object{{"zxid", v.Zxid()}, {"created", txnNames(znodes.Created)}, {"changed", txnNames(znodes.Changed)},
		{"id", own.ID}, {"settled", own.Settled},
		{"origin", Object{{"kind", string(own.Origin.Kind)}, {"continues", own.Origin.Continues}}}}, nil
}

func txnNames(txns []lineage.Txn) []string {
	names := make([]string, len(txns))
	for i, t := range txns {
		names[i] = t.String()
	}
	return names
}
