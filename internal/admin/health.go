// SPDX-License-Identifier: Apache-2.0

package admin

import "errors"

// Serving reports whether the server answers clients, if only their reads.
func (a *Admin) Serving() bool { return a.mode() != "" }

// Live returns the reason why the server must be restarted, or nil.
func (a *Admin) Live() error { return a.src.Failure() }

// Ready returns the reason why clients should not be sent to this server, or nil.
func (a *Admin) Ready() error {
	if m := a.mode(); m == "" || m == readOnly {
		return errors.New("there is no leader")
	}
	return a.Live()
}
