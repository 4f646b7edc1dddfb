// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"slices"
	"strings"

	"paddock/internal/ops/probe/words"
	"paddock/internal/web/console/api"
)

// The words that the pages and the doctor send, beside those that every whitelist allows.
var (
	paddockWords = []string{"conf", "cons", "diag", "hash", "mntr", "tops"}
	apacheWords  = []string{"conf", "cons", "dump", "hash", "mntr", "wchc", "wchs"}
)

// usualWords are those that other programs may rely on, and that the console can try because they are cheap and
// change nothing. No server tells its whitelist, and a line without ruok would fail the health checks that send it.
var usualWords = []string{"dirs", "envi", "gtmk", "isro", "ruok", "stat", "wchs"}

// whitelistLine answers with one line for zoo.cfg that gives every page all its words. It never has *:
// a server that allows all of usualWords may still refuse others, and so may the other members.
func (o *Operator) whitelistLine(c *api.Call) error {
	s := o.of(c.Ensemble)
	r, err := s.members(c.Context())
	if err != nil {
		return err
	}
	allowed, _ := s.allowed.get(c.Context(), freshWords, func(ctx context.Context) ([]string, error) {
		return tryWords(ctx, s.Words(), r.Addrs()), nil
	})
	paddock, apache := s.kinds(c.Context())
	paddock = paddock || !apache // no member has said what it is
	list := slices.Clone(allowed)
	if apache {
		list = append(list, apacheWords...)
	}
	if paddock {
		list = append(list, paddockWords...)
	}
	v, _ := s.overview.get(c.Context(), freshMembers, s.takeOverview) // after a failure it has no members
	mayHandOver := paddock && len(v.Members) > 1 && !c.ReadOnly
	if mayHandOver {
		list = append(list, "hand")
	}
	slices.Sort(list)
	list = slices.Compact(list)
	return c.JSON(struct {
		Line  string   `json:"line"`
		Words []string `json:"words"`
	}{"4lw.commands.whitelist=" + strings.Join(list, ","), list})
}

// tryWords returns those of usualWords that any of the servers allows.
func tryWords(ctx context.Context, client words.Client, addrs []string) (allowed []string) {
	errs := make([]error, len(usualWords)*len(addrs))
	words.InParallel(len(errs), func(i int) { _, errs[i] = client.Ask(ctx, addrs[i%len(addrs)], usualWords[i/len(addrs)]) })
	for i, err := range errs {
		if err == nil || err == words.ErrNotServing { // a server checks its whitelist first
			allowed = append(allowed, usualWords[i/len(addrs)])
		}
	}
	return slices.Compact(allowed)
}
