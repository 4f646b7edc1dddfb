// SPDX-License-Identifier: Apache-2.0

// Package znodes holds the tools for the present tree: they read, search, copy and write znodes as a client.
package znodes
