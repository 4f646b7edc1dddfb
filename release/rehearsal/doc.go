// SPDX-License-Identifier: Apache-2.0

// Package rehearsal tests the publication of a release, with a git server and a registry on loopback.
// Run it with .ci/rehearsal, which renames and builds a scratch clone first.
package rehearsal
