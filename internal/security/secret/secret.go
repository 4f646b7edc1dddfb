// SPDX-License-Identifier: Apache-2.0

// Package secret has the rules for passwords and keys that every package shares:
// a comparison reveals nothing by its duration, a file that holds them belongs to
// its owner alone, and repeated guesses are slowed down.
package secret

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"log/slog"
	"os"
	"runtime"
)

// Equal reports whether a and b are equal. Its duration does not depend on
// where they differ. It compares hashes, because subtle.ConstantTimeCompare
// returns at once if the lengths differ.
func Equal(a, b string) bool {
	x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:]) == 1
}

// Warn logs a warning if users other than its owner may read or write the file
// at path. It follows symbolic links. It ignores a file that is missing, since
// the code that reads the file reports that, and Windows, which has no modes.
// The group may read another user's file: that is how root, an ACL, and
// Kubernetes with fsGroup give a file to a service. The warning advises no mode,
// because 0600 would lock that service out.
func Warn(log *slog.Logger, path string) {
	info, err := os.Stat(path)
	if err != nil || runtime.GOOS == "windows" || !info.Mode().IsRegular() {
		return
	}
	if mode := info.Mode().Perm(); mode&0o026 != 0 || mode&0o040 != 0 && !throughGroup(info, os.Geteuid()) {
		log.Warn("a file with secrets is open to other users: restrict it to its owner and the user that paddock runs as",
			"file", path, "mode", fmt.Sprintf("%04o", mode))
	}
}
