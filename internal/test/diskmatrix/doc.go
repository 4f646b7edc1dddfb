// SPDX-License-Identifier: Apache-2.0

// Package diskmatrix deletes, replaces and remounts the files of running servers while clients write, and checks
// which acknowledged writes survive a restart. No change to storage may make a row of the matrix worse.
//
// go test runs a few rows that need no privileges. The stage check of .ci/run runs them all, in a mount
// namespace, on the binary that PADDOCK_MATRIX names.
package diskmatrix
