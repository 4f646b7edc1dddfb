// SPDX-License-Identifier: Apache-2.0

// Package setup holds what the options of zktest set, so that zktest/secure can have an option too.
package setup

import "paddock/internal/config/credentials"

// Options describe the servers of one test.
type Options struct {
	Settings       map[string]string
	TempDir        bool
	WithoutSockets bool
	Security       credentials.Security // may be nil
}
