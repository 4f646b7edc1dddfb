// SPDX-License-Identifier: Apache-2.0

package shellenv

import (
	"regexp"
	"strings"
)

var plainArgument = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// Quote quotes arg for a POSIX shell, if necessary.
func Quote(arg string) string {
	if plainArgument.MatchString(arg) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}
