// SPDX-License-Identifier: Apache-2.0

// Package buildinfo has paddock's version. The program and its packages take the number from here, and
// TestVersionIsUpToDate holds the chart, the manifests and the manual to it.
package buildinfo

// Version is the number of the release. docs/internals/releasing.md says when it changes.
const Version = "0.14.0"
