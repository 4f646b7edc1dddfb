// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package logging

import "os"

func isJournal(*os.File) bool { return false }
