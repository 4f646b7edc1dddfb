// SPDX-License-Identifier: Apache-2.0

package image

import (
	"regexp"

	"paddock/internal/config"
)

var (
	// splitSubtrees matches a list that continues after a space, as it may in zoo.cfg.
	splitSubtrees = regexp.MustCompile(`(^|\s)acl\.subtrees(=\S*)?\s+[/,=]`)
	subtreesWord  = regexp.MustCompile(`(?:^|\s)acl\.subtrees=(\S*)`)
)

// checkSubtrees refuses an acl.subtrees in ZOO_CFG_EXTRA of which only a part would apply.
func (s *Setup) checkSubtrees() {
	extra := s.vars["ZOO_CFG_EXTRA"]
	if splitSubtrees.MatchString(extra) {
		s.refuse("ZOO_CFG_EXTRA: a space ends a setting, so write acl.subtrees without spaces, " +
			"as in acl.subtrees=/shop,/kafka")
	}
	var earlier []string
	last := ""
	for _, match := range subtreesWord.FindAllStringSubmatch(extra, -1) {
		earlier, last = append(earlier, last), match[1]
	}
	// Beside a mounted zoo.cfg, the server sees only the last value.
	if dropped := config.DroppedSubtree(earlier, last); dropped != "" {
		s.refuse("ZOO_CFG_EXTRA sets acl.subtrees more than once, which would leave %s unprotected: "+
			"write one comma-separated list", dropped)
	}
}
