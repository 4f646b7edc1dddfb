// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"regexp"
	"strings"
)

var (
	// modeName matches what health checks search for, even inside a longer word.
	modeName = regexp.MustCompile(`(?i)leader|follower|observer|standalone`)

	// modeInProse matches a mode that is a word of a sentence. The surrounding text distinguishes it from a
	// hostname, path or setting, as in "lookup leader: no such host".
	modeInProse = regexp.MustCompile(`\b(an?|as|elected|healthy|no|only|or|own|ran|the) ` +
		`(leader|follower|observer|standalone)('?s)?[.,:;)]?( |$)` +
		`|\(leader \d+:`) // the start of a dial error

	modeSynonyms = strings.NewReplacer("leader", "leading server", "follower", "following server",
		"observer", "observing server", "standalone", "single-node")
)

// WithoutModes returns the reason why a server does not serve, without the name of any mode. Health checks run
// "zkServer.sh status 2>&1 | grep leader" and the like, and take a match as success.
//
// Rewording a hostname, path or setting such as standaloneEnabled would make it wrong. If one contains a mode,
// the result ends before that clause, and refers to a command that prints the whole reason.
func WithoutModes(reason string) string {
	reason = modeInProse.ReplaceAllStringFunc(reason, modeSynonyms.Replace)
	match := modeName.FindStringIndex(reason)
	if match == nil {
		return reason
	}
	const seeStatus = `. For details, run "paddock status HOST:PORT"`
	before := reason[:match[0]]
	end := max(strings.LastIndex(before, ". "), strings.LastIndex(before, "; "), strings.LastIndex(before, ", and "))
	if end < 0 {
		return "the server is not available" + seeStatus
	}
	return before[:end] + seeStatus
}
