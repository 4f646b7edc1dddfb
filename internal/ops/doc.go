// SPDX-License-Identifier: Apache-2.0

// Package ops holds the logic of the tools, in three subjects: history, znodes and probe. A tool
// works on files or as a client. It returns values, and a command prints them.
package ops
