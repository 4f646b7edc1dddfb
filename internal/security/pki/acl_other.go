// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package pki

import "os"

// copyACL does nothing, because other systems keep their ACLs apart from the mode, or have other calls for them.
func copyACL(*os.File, string) error { return nil }
