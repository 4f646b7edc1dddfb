// SPDX-License-Identifier: Apache-2.0

package sasl

import "paddock/proto"

// A Policy says how clients authenticate with SASL. The zero value is a server without it.
type Policy struct {
	NewServer func() Server                     // begins an exchange
	Identity  func(name string) (string, error) // turns an authenticated name into the one for ACLs
	Failure   proto.Code                        // the answer to a failed exchange; with OK the client stays connected
}
