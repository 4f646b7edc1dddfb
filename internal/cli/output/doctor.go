// SPDX-License-Identifier: Apache-2.0

package output

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/doctor"
)

// Doctor prints the report of paddock doctor.
func Doctor(w io.Writer, r *doctor.Report, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(jsonWriter{w}).Encode(r)
	}
	out := bufio.NewWriter(w) // it keeps the first error
	line := func(format string, args ...any) {
		fmt.Fprintln(out, Printable(fmt.Sprintf(format, args...)))
	}
	for _, s := range r.Servers {
		line("examined %s: %s", s.Name, s.State)
	}
	for _, s := range r.Servers {
		if !s.HistoryFrom.IsZero() {
			line("history of %s reaches back to %s", s.Label, past.Stamp(s.HistoryFrom.UnixMilli()))
			break // the JSON has the other servers
		}
	}
	for _, s := range r.Servers {
		if s.Trial != nil {
			for _, answer := range s.Trial.Answers() {
				line("trial %s: %s", s.Name, answer)
			}
		}
	}
	shown := doctor.Report{Findings: byProblem(r.Findings)}
	for _, f := range shown.Findings {
		line("%s [%s] %s: %s", f.Level, f.Check, f.Server, f.Problem)
		line("    %s", f.Advice)
	}
	width := terminal.Width(w)
	for _, text := range byReason(r.Unchecked) {
		fmt.Fprintln(out, hangingIndent("not checked ", Printable(text), width))
	}
	summary := shown.Summary()
	if width > 0 { // scripts read the plain summary
		summary += incompleteChecks(r.Unchecked)
	}
	line("%s", summary)
	return out.Flush()
}

// incompleteChecks returns the end of the summary, which counts the checks that did not run fully on all servers.
func incompleteChecks(all []doctor.Unchecked) string {
	names := map[string]bool{}
	for _, u := range all {
		for _, name := range u.Checks {
			names[name] = true
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("; %d of %d checks incomplete", len(names), len(doctor.Checks))
}

// byProblem merges findings that differ only in their server. The JSON keeps one for each server.
func byProblem(all []doctor.Finding) (merged []doctor.Finding) {
	for _, f := range all {
		i := slices.IndexFunc(merged, func(o doctor.Finding) bool {
			o.Server = f.Server
			return o == f
		})
		if i >= 0 {
			merged[i].Server += ", " + f.Server
		} else {
			merged = append(merged, f)
		}
	}
	return merged
}

// byReason returns one text for each reason, with all its checks and servers.
func byReason(all []doctor.Unchecked) (texts []string) {
	checks, servers := map[string][]string{}, map[string][]string{}
	for _, u := range all {
		checks[u.Reason] = append(checks[u.Reason], u.Checks...)
		servers[u.Reason] = append(servers[u.Reason], u.Server)
	}
	for _, reason := range slices.Sorted(maps.Keys(checks)) {
		names := slices.DeleteFunc(slices.Clone(doctor.Checks), func(c string) bool { return !slices.Contains(checks[reason], c) })
		texts = append(texts, fmt.Sprintf("[%s] %s: %s", strings.Join(names, ", "), strings.Join(slices.Compact(servers[reason]), ", "), reason))
	}
	return texts
}
