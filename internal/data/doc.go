// SPDX-License-Identifier: Apache-2.0

// Package data holds the state and its files: znodes, sessions, watches, logs and snapshots.
package data
