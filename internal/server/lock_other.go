// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package server

// lockDir returns errNoLocks on this system.
func lockDir(string) (unlock func(), err error) { return nil, errNoLocks }
