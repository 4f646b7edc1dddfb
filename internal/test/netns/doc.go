// SPDX-License-Identifier: Apache-2.0

// Package netns runs a test in its own network namespace on Linux, where it can use default ports
// without reaching a real server.
package netns
