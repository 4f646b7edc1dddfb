// SPDX-License-Identifier: Apache-2.0

// Package differ sends the same random requests to Apache's server and to the server under test, and
// compares the replies byte by byte.
//
//	generate_test.go  makes valid and invalid requests for a few sessions, from a seed
//	play_test.go      runs them on one server and records what its clients receive
//	mask_test.go      masks what varies between runs: times and session ids
//	secured_test.go   adds TLS, SASL and their schemes
//	differ_test.go    compares the two servers and shrinks a sequence that differs
//
// Run it with `interop/run differ`. It avoids the intended differences (docs/reference/differences.md).
package differ
