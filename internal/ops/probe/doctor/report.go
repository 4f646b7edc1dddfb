// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/diag"
	"paddock/internal/sys/display"
)

// A Report is the result of Examine.
type Report struct {
	Servers   []Server    `json:"servers"`
	Findings  []Finding   `json:"findings"`
	Unchecked []Unchecked `json:"unchecked"`
}

// A Server is one of those that were examined.
type Server struct {
	Name    string `json:"name"`
	Label   string `json:"-"` // what sentences call it
	Address string `json:"address"`
	State   string `json:"state"` // its mode, not-serving, down or not-asked
	// HistoryFrom is how far its files go back, if that is known.
	HistoryFrom time.Time `json:"history_from,omitzero"`
	// Trial is nil unless the server is a paddock that observes Apache's servers.
	Trial *Trial `json:"trial,omitempty"`
}

// A Finding is something wrong.
type Finding struct {
	Level   string `json:"level"`
	Check   string `json:"check"`
	Server  string `json:"server"`
	Problem string `json:"problem"`
	Advice  string `json:"advice"`

	kind      findingKind
	reason    diag.ReasonKind // if it quotes the server's own reason
	host      string          // of the clients, for connectionLeak
	secondary bool            // it sorts last within its level
}

// A findingKind identifies a finding that later checks refer to. It is zero for the others.
type findingKind int

const (
	splitBrain findingKind = iota + 1
	twoLeaders
	digestMismatch
	listMismatch
	serverStopped
	serverMayBeLost // stopped, and the advice offers a recovery
	certificateExpired
	slowDisk
	connectionLeak
)

// Unchecked names checks that lacked some or all of their facts.
type Unchecked struct {
	Server string   `json:"server"`
	Checks []string `json:"checks"`
	Reason string   `json:"reason"`
}

const needsConfig = "these checks need the server's zoo.cfg, on its host"

// The levels of findings.
const (
	failure = "error"   // something fails now, or will at the next start
	warning = "warning" // something may fail later
	note    = "note"    // a risk that healthy systems have too
)

// Healthy reports whether there is no error and no warning.
func (r *Report) Healthy() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Level != note })
}

// Summary counts the errors and the warnings, in words.
func (r *Report) Summary() string {
	levels := map[string]int{}
	for _, f := range r.Findings {
		levels[f.Level]++
	}
	return display.Count(levels[failure], "error") + ", " + display.Count(levels[warning], "warning")
}

// find reports a finding. The caller adds the advice.
func (e *exam) find(level, check string, s *server, format string, args ...any) *Finding {
	f := Finding{Level: level, Check: check, Server: s.name, Problem: fmt.Sprintf(format, args...)}
	repeats := func(old Finding) bool { return old.Server == f.Server && old.Problem == f.Problem }
	if e.skips(check) || slices.ContainsFunc(e.report.Findings, repeats) {
		return &f
	}
	e.report.Findings = append(e.report.Findings, f)
	return &e.report.Findings[len(e.report.Findings)-1]
}

func (f *Finding) advise(advice string) { f.Advice = advice }

func (f *Finding) adviseAs(kind findingKind, advice string) { f.kind, f.Advice = kind, advice }

// hasError reports whether one of the checks has found an error so far on s, or on any server if s is nil.
func (e *exam) hasError(s *server, checks ...string) bool {
	return slices.ContainsFunc(e.report.Findings, func(f Finding) bool {
		return f.Level == failure && (s == nil || f.Server == s.name) && slices.Contains(checks, f.Check)
	})
}

// hasKind reports whether an earlier finding is of this kind.
func (e *exam) hasKind(kind findingKind) bool {
	return slices.ContainsFunc(e.report.Findings, func(f Finding) bool { return f.kind == kind })
}

func (e *exam) unchecked(s *server, reason string, checks ...string) {
	if checks = slices.DeleteFunc(checks, e.skips); len(checks) > 0 {
		e.report.Unchecked = append(e.report.Unchecked, Unchecked{s.name, checks, reason})
	}
}

func byCheck(a, b string) int { return slices.Index(Checks, a) - slices.Index(Checks, b) }

// sort puts the worst findings first, and causes before effects.
func (r *Report) sort() {
	levels := []string{failure, warning, note}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		if byLevel := slices.Index(levels, a.Level) - slices.Index(levels, b.Level); byLevel != 0 {
			return byLevel
		}
		return a.rank() - b.rank()
	})
}

func (f Finding) rank() int {
	if f.secondary {
		return len(Checks)
	}
	return slices.Index(Checks, f.Check)
}
