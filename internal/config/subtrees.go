// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/znodepath"
	"paddock/proto"
)

// These characters are legal in a znode's name, so they count as mistakes only at its edge: /app:v1 is valid.
var (
	wrongSeparator = regexp.MustCompile(`([;:|，；、])\s*(/|$)`)
	strayQuote     = regexp.MustCompile("(^|/)[\"'`]|[\"'`](/|$)")
)

// CheckSubtrees refuses a value of acl.subtrees that would not protect what it seems to.
func CheckSubtrees(value string) string {
	for _, pattern := range quorum.SplitList(value) {
		if reason := checkSubtree(pattern); reason != "" {
			return reason
		}
	}
	return ""
}

func checkSubtree(pattern string) string {
	const form = "must be comma-separated paths, such as /shop,/teams/*"
	path := strings.TrimSuffix(pattern, "/*")
	separator := wrongSeparator.FindStringSubmatch(pattern)
	switch {
	case pattern == "/*":
	case pattern == "/" || strings.HasPrefix(path+"/", proto.ZookeeperPath+"/"):
		return "must not contain /, /zookeeper or a path below it; /* lists every other top-level znode"
	case separator != nil:
		return fmt.Sprintf("%s: %q is not a separator", form, separator[1])
	case strayQuote.MatchString(pattern):
		return form + ": remove the quotes"
	case strings.Contains(path, " "):
		return form + ": a path must not contain a space"
	case strings.Contains(path, "#"):
		return form + ": a path must not contain #, and a comment needs its own line"
	case !strings.HasPrefix(path, "/"):
		return form + ": a path must start with /"
	case strings.HasSuffix(path, "/"):
		return form + ": a path must not end with /"
	case strings.Contains(path, "*"):
		return form + ": only the whole last name can be *"
	case znodepath.Problem(path) != "":
		return form + ": " + znodepath.Problem(path)
	}
	return ""
}

// DroppedSubtree returns an entry of the earlier values of acl.subtrees that the last value does not list, or "".
// An empty last value drops nothing by mistake, because it turns the setting off.
func DroppedSubtree(earlier []string, last string) string {
	kept := quorum.SplitList(last)
	if len(kept) == 0 {
		return ""
	}
	for _, entry := range quorum.SplitList(strings.Join(earlier, ",")) {
		withSiblings := entry[:strings.LastIndexByte(entry, '/')+1] + "*"
		if !slices.Contains(kept, entry) && !slices.Contains(kept, withSiblings) {
			return entry
		}
	}
	return ""
}

// SetsSubtrees reports whether acl.subtrees is given. An empty value counts, because it turns isolation off on purpose.
func (c *Config) SetsSubtrees() bool {
	_, given := c.Given["acl.subtrees"]
	return given
}

// noteSubtrees records a value of acl.subtrees, and the earlier lines of the same file.
func (l *loader) noteSubtrees(s setting, earlierLines []string) {
	l.subtreeLists = append(append(l.subtreeLists, earlierLines...), s.value)
	l.lastSubtrees = s
}

// refuseDroppedSubtree refuses a value that was probably meant to add to the earlier ones, which it replaces.
func (l *loader) refuseDroppedSubtree() {
	s := l.lastSubtrees
	if dropped := DroppedSubtree(l.subtreeLists, s.value); dropped != "" {
		l.refuse(s.origin, s.key, s.value, "replaces an earlier line or -D option, which would leave "+
			printable(dropped)+" unprotected: write one comma-separated list")
	}
	for _, next := range l.inOrder() {
		if strings.HasSuffix(s.value, ",") && strings.HasPrefix(next.key, "/") {
			l.refuse(next.origin, nameOnly(next.key), "", "is no part of acl.subtrees: write the list on one line")
		}
	}
}
