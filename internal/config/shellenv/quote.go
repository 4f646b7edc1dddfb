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
	return QuoteAlways(arg)
}

// QuoteAlways puts arg in single quotes, for output whose form must not depend on the value.
func QuoteAlways(arg string) string { return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'" }
