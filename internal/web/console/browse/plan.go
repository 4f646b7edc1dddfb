// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"net/http"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/sys/display"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// By default, a report names maxListed changes. At most maxDiffs values have a diff, and as many ACLs.
const (
	maxListed = 200
	maxDiffs  = 20
)

// listOrder begins with the changes that are hardest to notice and to take back.
var listOrder = []subtree.Action{subtree.Delete, subtree.SetACL, subtree.Set, subtree.Create, subtree.Raise}

// consent is the part of a request that ties a write to its preview.
type consent struct {
	DryRun        bool   `json:"dryRun"`
	Fingerprint   string `json:"fingerprint"`
	AcceptChanges bool   `json:"acceptChanges"` // only the terms must be those of the preview
	Limit         int    `json:"limit"`         // of the listed changes
}

// A report describes the changes to a subtree.
type report struct {
	DryRun      bool     `json:"dryRun"`
	Fingerprint string   `json:"fingerprint"`
	Summary     string   `json:"summary"`
	Total       int      `json:"total"`
	Changes     []change `json:"changes"`
	Warnings    []string `json:"warnings"`
	Notes       []string `json:"notes,omitempty"`

	asked    consent
	concerns []subtree.Concern // the fingerprint of a preview is the consent to these
	passing  []string          // those of the Warnings that change with ordinary use, and that name no risk
	counts   map[subtree.Action]int
	listed   map[subtree.Action][]change
	sum      hash.Hash
}

type change struct {
	Action subtree.Action `json:"action"`
	Path   string         `json:"path"`
	Diff   *value.Diff    `json:"diff,omitempty"`
	Stamp  string         `json:"stamp"` // its share of the fingerprint
}

func newReport(asked consent, warnings ...string) *report {
	asked.Limit = cmp.Or(asked.Limit, maxListed)
	return &report{
		DryRun: asked.DryRun, Changes: []change{}, Warnings: append([]string{}, warnings...), asked: asked,
		counts: map[subtree.Action]int{}, listed: map[subtree.Action][]change{}, sum: sha256.New(),
	}
}

// add adds a change, with the data and the ACL that it writes. It returns the row if that may have a diff, or nil.
// The row is valid until the next call.
func (p *report) add(c subtree.Change, data []byte, list []zk.ACL) *change {
	// c has versions: a znode that was created again is another one.
	stamp := sha256.Sum256(fmt.Appendf(nil, "%v %x %v", c, sha256.Sum256(data), list))
	p.sum.Write(stamp[:])
	p.Total++
	p.counts[c.Action]++
	n := p.counts[c.Action]
	if n > p.asked.Limit {
		return nil
	}
	p.listed[c.Action] = append(p.listed[c.Action], change{c.Action, c.Path, nil, hex.EncodeToString(stamp[:6])})
	if n > maxDiffs {
		return nil
	}
	return &p.listed[c.Action][n-1]
}

// addValue adds a change that replaces a value.
func (p *report) addValue(c subtree.Change, present, planned []byte) {
	if row := p.add(c, planned, nil); row != nil { // an age names another moment a little later
		row.Diff = new(compareValues(present, planned))
	}
}

// list fills p.Changes, and returns how many of them have a diff.
func (p *report) list() (diffs int) {
	for _, action := range listOrder {
		rows := p.listed[action]
		p.Changes = append(p.Changes, rows[:min(len(rows), p.asked.Limit-len(p.Changes))]...)
	}
	for _, c := range p.Changes {
		if c.Diff != nil {
			diffs++
		}
	}
	return diffs
}

func compareValues(present, planned []byte) value.Diff {
	return value.CompareIndented(value.Open(present, value.View{}), value.Open(planned, value.View{}))
}

var actionWords = []struct {
	action            subtree.Action
	noun, to, perfect string
}{
	{subtree.Create, "znode", "create", "created"},
	{subtree.Set, "value", "overwrite", "overwritten"},
	{subtree.SetACL, "ACL", "replace", "replaced"},
	{subtree.Raise, "version", "raise", "raised"},
	{subtree.Delete, "znode", "delete", "deleted"},
}

// terms sums up what a preview must have shown, whichever changes the caller accepts: the job, its warnings, and
// whether it deletes znodes.
func (r request) terms(p *report) string {
	risks := slices.DeleteFunc(slices.Clone(p.Warnings), func(w string) bool { return slices.Contains(p.passing, w) })
	deletes := p.counts[subtree.Delete] > 0
	text := fmt.Appendf(nil, "%q %q %v %q %t", r.Route, r.Subject, p.concerns, risks, deletes)
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}

// carryOut answers with p. Unless the caller wants a preview, it first calls write, which makes those changes.
func (r request) carryOut(p *report, write func() error) error {
	asked := p.asked
	if asked.Limit < 0 {
		return api.BadRequest("limit must be positive")
	}
	terms := r.terms(p)
	p.Fingerprint = fmt.Sprintf("%.12x%s", p.sum.Sum(nil), terms)
	isAccepted := asked.AcceptChanges && strings.HasSuffix(asked.Fingerprint, terms)
	if asked.Fingerprint != "" && asked.Fingerprint != p.Fingerprint && !isAccepted {
		return changed(nil)
	}
	if len(p.concerns) > 0 && !asked.DryRun && asked.Fingerprint == "" {
		return api.Errorf(http.StatusConflict, "Refused", "nothing was written: %s", p.concerns[0].Text).
			WithHint("If that is intended, send the fingerprint of a preview.")
	}
	diffs := p.list()
	if n := p.counts[subtree.Set] + p.counts[subtree.SetACL]; n > diffs && p.DryRun {
		p.Notes = append(p.Notes, fmt.Sprintf("only %d of the %d replaced values and ACLs have a diff", diffs, n))
	}
	var parts []string
	for _, w := range actionWords {
		if n := p.counts[w.action]; n > 0 && p.DryRun {
			parts = append(parts, display.Count(n, w.noun)+" to "+w.to)
		} else if n > 0 {
			parts = append(parts, display.Count(n, w.noun)+" "+w.perfect)
		}
	}
	if parts == nil {
		parts = []string{"nothing to change"}
	}
	if p.Summary = strings.Join(parts, ", ") + p.Summary; !p.DryRun {
		if err := write(); err != nil {
			return err
		}
	}
	return r.JSON(p)
}

// changed is the error of a job whose preview no longer holds. The cause is nil unless a server has noticed it.
func changed(cause error) error {
	e := api.Errorf(http.StatusConflict, "Changed", "the znodes have changed since the preview, so nothing was written")
	if cause != nil {
		e.Message += ": " + cause.Error()
	}
	return e.WithHint("Look at a new preview.")
}

// stopped is the error of a write that may have changed a part of a subtree.
func stopped(format string, args ...any) *api.Error {
	return api.Errorf(http.StatusConflict, "Stopped", format, args...)
}
