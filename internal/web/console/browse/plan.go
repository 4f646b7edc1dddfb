// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"net/http"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/sys/display"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// A report names at most maxListed changes. At most maxDiffs of them have a diff.
const (
	maxListed = 200
	maxDiffs  = 20
)

// consent is the part of a request that ties a write to its preview.
type consent struct {
	DryRun      bool   `json:"dryRun"`
	Fingerprint string `json:"fingerprint"`
}

// A report describes the changes to a subtree.
type report struct {
	consent
	Summary  string   `json:"summary"`
	Total    int      `json:"total"`
	Changes  []change `json:"changes"`
	Warnings []string `json:"warnings"`
	Notes    []string `json:"notes,omitempty"`

	concerns []subtree.Concern // the fingerprint of a preview is the consent to these
	counts   map[subtree.Action]int
	diffs    int
	sum      hash.Hash
}

type change struct {
	Action subtree.Action `json:"action"`
	Path   string         `json:"path"`
	Diff   *value.Diff    `json:"diff,omitempty"`
}

func newReport(warnings ...string) *report {
	return &report{Changes: []change{}, Warnings: append([]string{}, warnings...), counts: map[subtree.Action]int{}, sum: sha256.New()}
}

func (p *report) add(c subtree.Change) {
	if p.Total++; p.Total <= maxListed {
		p.Changes = append(p.Changes, change{Action: c.Action, Path: c.Path})
	}
	p.counts[c.Action]++
	fmt.Fprintln(p.sum, c) // with its versions: a znode that was created again is another one
}

// relyOn makes the fingerprint depend on more than the list of changes.
func (p *report) relyOn(data []byte, list []zk.ACL) {
	fmt.Fprintf(p.sum, "%x %v\n", sha256.Sum256(data), list)
}

// wantsDiff reports whether the last change is listed, and may have a diff.
func (p *report) wantsDiff() bool { return p.Total <= maxListed && p.diffs < maxDiffs }

// showDiff gives the last change a diff.
func (p *report) showDiff(diff value.Diff) {
	p.Changes[p.Total-1].Diff = &diff
	p.diffs++
}

// addValue adds a change that replaces a value.
func (p *report) addValue(c subtree.Change, present, planned []byte) {
	p.add(c)
	p.relyOn(planned, nil) // an age names another moment a little later
	if p.wantsDiff() {
		p.showDiff(compareValues(present, planned))
	}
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

// carryOut answers with p. Unless the caller wants a preview, it first calls write, which makes those changes.
func (r request) carryOut(p *report, asked consent, write func() error) error {
	for _, c := range p.concerns { // a preview without the warning is no consent
		fmt.Fprintln(p.sum, c.Text)
	}
	p.consent = consent{asked.DryRun, fmt.Sprintf("%.12x", p.sum.Sum(nil))}
	if asked.Fingerprint != "" && asked.Fingerprint != p.Fingerprint {
		return changed(nil)
	}
	if len(p.concerns) > 0 && !asked.DryRun && asked.Fingerprint == "" {
		return api.Errorf(http.StatusConflict, "Refused", "nothing was written: %s", p.concerns[0].Text).
			WithHint("If that is intended, send the fingerprint of a preview.")
	}
	if n := p.counts[subtree.Set] + p.counts[subtree.SetACL]; n > p.diffs && p.DryRun {
		p.Notes = append(p.Notes, fmt.Sprintf("only %d of the %d replaced values and ACLs have a diff", p.diffs, n))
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
