// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package terminal

import "time"

// StartedAtPrompt reports false: without job control, a typed command looks like a line of a script.
func StartedAtPrompt(any) bool { return false }

// ready guesses, because a console also signals events that give no byte. So Esc waits for the
// next key, and each key is drawn.
func (tty) ready(d time.Duration) bool { return d > 0 }

// suspend does nothing, because the system has no job control.
func (e *Editor) suspend() error { return nil }
