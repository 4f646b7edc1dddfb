// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package terminal

// suspend does nothing, because the system has no job control.
func (e *Editor) suspend() error { return nil }
