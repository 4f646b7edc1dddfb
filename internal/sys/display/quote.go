// SPDX-License-Identifier: Apache-2.0

package display

import (
	"path/filepath"
	"regexp"
	"strings"
)

var plainArgument = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// ShellQuote quotes arg for a POSIX shell, if necessary.
func ShellQuote(arg string) string {
	// On Windows, an ordinary path stays unquoted, because cmd.exe does not remove single quotes.
	if plainArgument.MatchString(filepath.ToSlash(arg)) {
		return arg
	}
	return ShellQuoteAlways(arg)
}

// ShellQuoteAlways puts arg in single quotes, for output whose form must not depend on the value.
func ShellQuoteAlways(arg string) string { return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'" }
