// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package main

// abortOnCrash does nothing on systems without SIGABRT.
func abortOnCrash() {}
