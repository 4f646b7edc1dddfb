// SPDX-License-Identifier: Apache-2.0

package image

import "regexp"

var (
	// splitSubtrees matches a list that continues after a space, as it may in zoo.cfg.
	splitSubtrees = regexp.MustCompile(`(^|\s)acl\.subtrees(=\S*)?\s+[/,=]`)
	subtreesWord  = regexp.MustCompile(`(?:^|\s)acl\.subtrees=(\S*)`)
)

// checkSubtrees reports an acl.subtrees in ZOO_CFG_EXTRA of which only a part would apply.
func (s *Setup) checkSubtrees() {
	extra := s.vars["ZOO_CFG_EXTRA"]
	if splitSubtrees.MatchString(extra) {
		s.refuse("ZOO_CFG_EXTRA: a space ends a setting, so write acl.subtrees without spaces, " +
			"as in acl.subtrees=/shop,/kafka")
	}
	lists := subtreesWord.FindAllStringSubmatch(extra, -1)
	if len(lists) > 1 && !same(subtreesKey, lists[0][1], lists[len(lists)-1][1]) {
		s.Warnings = append(s.Warnings, "ZOO_CFG_EXTRA sets acl.subtrees more than once, and only the last value "+
			"applies: write one comma-separated list")
	}
}
