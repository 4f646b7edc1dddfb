// SPDX-License-Identifier: Apache-2.0

package console

import (
	"crypto/sha256"
	"fmt"
	"net/http"

	"paddock/internal/web/console/api"
)

// bindingHeader carries the binding that a page got when it was built.
const bindingHeader = "X-Console-Binding"

// bindingOf sums up what a page shows about its user and its ensemble. A restart of the console, or a login in
// another tab, can change those under the same URL and cookie. It is made of nothing secret.
func (c *Console) bindingOf(who caller, e *api.Ensemble) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %t %t %t", e.Name, e.Login.Servers, userOf(who.user),
		shownCredentials(who, e), who.token, c.hasFiles(who, e), c.opt.ReadOnly))
	return fmt.Sprintf("%.12x", sum[:])
}

// checkBinding refuses the request of a page that shows another user or ensemble. e is nil if there is none.
func (c *Console) checkBinding(r *http.Request, who caller, e *api.Ensemble) error {
	shown := r.Header.Get(bindingHeader)
	if shown == "" || e != nil && shown == c.bindingOf(who, e) {
		return nil
	}
	return api.Errorf(http.StatusGone, "Rebound",
		"the login or the ensemble has changed since the page was shown, so nothing was done")
}
