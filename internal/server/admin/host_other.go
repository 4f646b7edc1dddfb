// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package admin

// descriptors returns the number of open files and its limit; -1 is unknown.
func descriptors() (open, limit int64) { return openDescriptors(), -1 }
