// SPDX-License-Identifier: Apache-2.0

// Package secure adds TLS and SASL support to zktest servers. It is a separate package
// because it depends on additional modules for key stores and Kerberos.
//
//	s := zktest.Start(t, secure.Enable(), zktest.WithSetting("saslUser.bob", "secret"))
package secure

import (
	"paddock/internal/config/seclibs"
	"paddock/zktest"
	"paddock/zktest/internal/setup"
)

// Enable returns an option that turns on support for the TLS and SASL settings. Without
// it, a server configured to use TLS or SASL fails to start.
func Enable() zktest.Option { return func(o *setup.Options) { o.Security = seclibs.Libraries{} } }
