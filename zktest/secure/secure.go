// SPDX-License-Identifier: Apache-2.0

// Package secure adds TLS and SASL to the servers of zktest. It is a package of its own because
// it needs the modules for key stores and Kerberos.
//
//	s := zktest.Start(t, secure.Enable(), zktest.WithSetting("saslUser.bob", "secret"))
package secure

import (
	"paddock/internal/config/seclibs"
	"paddock/zktest"
	"paddock/zktest/internal/setup"
)

// Enable lets the servers use the settings for TLS and SASL. Without it, a server that needs
// them does not start.
func Enable() zktest.Option { return func(o *setup.Options) { o.Security = seclibs.Libraries{} } }
