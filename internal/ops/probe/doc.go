// SPDX-License-Identifier: Apache-2.0

// Package probe holds the tools that ask servers about themselves: by four-letter words, at the admin
// server, or from their configuration.
package probe
