// SPDX-License-Identifier: Apache-2.0

package ensemble

import "paddock/internal/consensus/zab"

// Standing returns this server's lineage, and why it stays out of its ensemble if it does.
func (n *node) Standing() zab.Standing {
	if s := n.standing.Load(); s != nil {
		return *s
	}
	return zab.Standing{}
}
