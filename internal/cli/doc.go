// SPDX-License-Identifier: Apache-2.0

// Package cli holds what talks to a person or a script: the shell, the terminal, Apache's scripts and
// the output of the tools.
package cli
