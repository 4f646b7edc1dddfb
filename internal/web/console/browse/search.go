// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"time"

	"paddock/internal/ops/znodes/search"
	"paddock/internal/web/console/api"
)

const (
	maxPattern  = 1000 // bytes
	reportEvery = 200 * time.Millisecond
)

type searchLine struct {
	search.Counts
	Match *search.Match `json:"match,omitempty"`
	End   string        `json:"end,omitempty"`
	Error *api.Error    `json:"error,omitempty"`
}

var errEnough = errors.New("the search has reached its limit")

func searchSubtree(r request, root string) error {
	q, err1 := r.searchQuery(root)
	left, err2 := r.Int("limit", 500, 1, 10_000)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.W.Header().Set("Content-Type", "application/x-ndjson")
	r.W.Header().Set("X-Accel-Buffering", "no")
	var last searchLine
	var sent time.Time
	err := search.Run(r.Context(), r.client, q, func(m *search.Match, counts search.Counts) error {
		if last.Counts = counts; m == nil && time.Since(sent) < reportEvery {
			return nil
		}
		if m != nil {
			if left--; left < 0 {
				return errEnough
			}
		}
		sent = time.Now()
		if err := json.NewEncoder(r.W).Encode(searchLine{Counts: counts, Match: m}); err != nil {
			return err
		}
		return r.Flush()
	})
	switch {
	case err == nil:
		last.End = "done"
	case err == errEnough:
		last.End = "limit"
	case sent.IsZero():
		return err
	default:
		last.End, last.Error = "failed", api.ErrorOf(err)
	}
	return json.NewEncoder(r.W).Encode(last)
}

func (r request) searchQuery(root string) (q search.Query, err error) {
	pattern, in := r.Query("q"), cmp.Or(r.Query("in"), "both")
	q = search.Query{Root: root, Names: in == "names" || in == "both", Values: in == "values" || in == "both"}
	isRegexp, err1 := r.Bool("regexp")
	matchCase, err2 := r.Bool("matchCase")
	switch err := cmp.Or(err1, err2); {
	case err != nil:
		return q, err
	case pattern == "" || len(pattern) > maxPattern:
		return q, api.BadRequest("q must have 1 to %d bytes", maxPattern)
	case !q.Names && !q.Values:
		return q, api.BadRequest(`the parameter "in" must be names, values or both`)
	}
	flags := "(?mi)"
	if matchCase {
		flags = "(?m)"
	}
	if !isRegexp {
		// A pasted path may have spaces around it, and a final slash. It must reach into the last name, or
		// every descendant would match too.
		if part := strings.TrimRight(strings.TrimSpace(pattern), "/"); part != "" {
			q.Path, err = regexp.Compile(flags + regexp.QuoteMeta(part) + `[^/]*\z`)
		}
		pattern = regexp.QuoteMeta(pattern)
	}
	if err == nil {
		q.Pattern, err = regexp.Compile(flags + pattern)
	}
	return q, badRequest(err)
}
