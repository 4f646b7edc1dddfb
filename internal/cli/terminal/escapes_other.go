// SPDX-License-Identifier: Apache-2.0

//go:build !windows

package terminal

import "os"

// enableEscapes has work to do only on Windows.
func enableEscapes(*os.File) error { return nil }
