// SPDX-License-Identifier: Apache-2.0

// Package consensus holds how members agree: the state machine of Zab, the membership, and the ports
// between servers.
package consensus
