// SPDX-License-Identifier: Apache-2.0

// Package history holds the tools for the past: they read logs and snapshots, back them up, and bring
// earlier states back.
package history
