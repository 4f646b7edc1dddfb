// SPDX-License-Identifier: Apache-2.0

// Package test holds what only tests use: servers and networks for tests, the simulator, the checkers,
// and the rules of the repository.
package test
