// SPDX-License-Identifier: Apache-2.0

// Package differ sends random requests to Apache's server and to the server under test, the same
// to both, and holds the answers against each other, byte by byte.
//
//	generate   sequences of steps out of a seed: requests, sound and odd, over a few     generate_test.go
//	           sessions that come and go
//	play       makes the steps at one server and records what its clients get            play_test.go
//	mask       takes out of it what differs from run to run: times, session ids          mask_test.go
//	differ     the two servers, the comparison, and the search for the shortest          differ_test.go
//	           sequence that shows a difference
//
// It is run by `interop/run differ`; what differs on purpose is not asked (docs/differences.md).
package differ
