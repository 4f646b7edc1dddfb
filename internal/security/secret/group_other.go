// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package secret

import "io/fs"

func throughGroup(fs.FileInfo, int) bool { return false }
