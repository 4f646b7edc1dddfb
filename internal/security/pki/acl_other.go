// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package pki

import "os"

// copyACL leaves out with the ACL that it has inherited from its directory.
func copyACL(*os.File, string) error { return nil }
