// SPDX-License-Identifier: Apache-2.0

package subtree

import "paddock/zk"

// Contents is like Changes, and also passes the data and the ACL that the copy has for the znode.
func (p *Copy) Contents(visit func(c Change, data []byte, list []zk.ACL) error) error {
	return p.plan.each(func(w *Write) error {
		for _, c := range w.appendChanges(nil) {
			if err := visit(c, w.Data, w.ACL); err != nil {
				return err
			}
		}
		return nil
	})
}
