// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"errors"
	"fmt"
	"path"

	"paddock/internal/web/console/api"
	"paddock/zk"
)

// listedAncestor returns the nearest ancestor of the path at that acl.subtrees lists, with any chroot, or "".
// It uses only the setting and the path, so it does not reveal which znodes exist.
func (r request) listedAncestor(at string) (listed string, known bool) {
	subtrees, known := r.Ensemble.Subtrees(r.Context(), r.client.Server())
	return subtrees.ListedAncestor(path.Join(r.client.Chroot(), at)), known
}

// explainNoAuth adds a hint to a refusal that acl.subtrees may have caused.
func (r request) explainNoAuth(err error) error {
	if !errors.Is(err, zk.ErrNoAuth) {
		return err
	}
	e := api.ErrorOf(err)
	listed, known := r.listedAncestor(e.Path)
	switch {
	case !known:
		return e.WithHint("If acl.subtrees lists an ancestor, its ACL also applies.")
	case listed != "":
		return e.WithHint(fmt.Sprintf("The ACL of %s also applies, because acl.subtrees lists it.", listed))
	}
	return err
}
