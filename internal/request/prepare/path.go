// SPDX-License-Identifier: Apache-2.0

package prepare

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"paddock/jute"
	"paddock/proto"
)

// validPath reports whether a znode may have this path (docs/protocol/znodes.md#paths).
func validPath(path string) bool {
	if jute.IsNull(path) || path == "" || path[0] != '/' {
		return false
	}
	if path == "/" {
		return true
	}
	start := 1 // of the component
	for i := 1; i <= len(path); {
		if i == len(path) || path[i] == '/' {
			switch path[start:i] {
			case "", ".", "..":
				return false
			}
			i++
			start = i
			continue
		}
		c := path[i]
		if c < utf8.RuneSelf {
			if c < 0x20 || c == 0x7f {
				return false
			}
			i++
			continue
		}
		r, n := utf8.DecodeRuneInString(path[i:])
		if r == utf8.RuneError && n <= 1 {
			return false // a surrogate: texts are normalised when they are read
		}
		if r <= 0x9f || r >= 0xd800 && r <= 0xf8ff || r >= 0xfff0 {
			return false
		}
		i += n
	}
	return true
}

// hasSlashNoNUL is all that create and delete ask of a path before they look
// for its parent.
func hasSlashNoNUL(path string) bool {
	return strings.IndexByte(path, '/') >= 0 && strings.IndexByte(path, 0) < 0
}

// special reports whether path is one of the znodes that cannot be deleted.
func special(path string) bool {
	return path == "/" || path == proto.ZookeeperPath || path == proto.QuotaPath || path == proto.ConfigPath
}

// rootLimits would hold the quota of no path. Creating it stops Apache's server.
const rootLimits = proto.QuotaPath + "/" + proto.LimitsNode

// key is path as the tree has it, where the root is "".
func key(path string) string {
	if path == "/" {
		return ""
	}
	return path
}

// sequential returns the name of the n-th child of a parent.
func sequential(path string, n int32) string {
	if n < 0 { // after 2^31 children
		return fmt.Sprintf("%s%010d", path, n)
	}
	digits := [10]byte([]byte("0000000000"))
	for i := len(digits) - 1; n > 0; i, n = i-1, n/10 {
		digits[i] = byte('0' + n%10)
	}
	return path + string(digits[:])
}
