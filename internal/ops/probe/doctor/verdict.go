// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"slices"
	"strings"

	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
)

// checkVerdict reports what paddock status --ensemble finds. That needs neither files nor a whitelist entry.
// An earlier error usually has the same cause, and better advice.
func (e *exam) checkVerdict() {
	if e.skips("server") || slices.ContainsFunc(e.report.Findings, func(f Finding) bool { return f.Level == failure }) {
		return
	}
	rows, client := e.statusRows()
	for _, row := range rows {
		s := &server{name: row.Addr}
		if i := slices.IndexFunc(e.servers, func(s *server) bool { return s.addr == row.Addr }); i >= 0 {
			s = e.servers[i]
		}
		problem, advice, _ := strings.Cut(row.Reason, ". ")
		isReported := func(f Finding) bool { return f.Server == s.name && f.Check == "server" }
		reportsRisk := func() bool {
			l, _ := client.Lineage(e.ctx, row.Addr)
			return l.Unsafe
		}
		onlyWarns := row.State == words.Ready && row.Warning != "" // being unready matters more than a warning
		switch {
		case slices.ContainsFunc(e.report.Findings, isReported):
		case row.Unsafe:
			check := "peers" // the warning is about its links, unless the server has one of its own
			if reportsRisk() {
				check = "server"
			}
			e.find(failure, check, s, "%s", row.Warning).advise(sentence(members.UnsafeAdvice))
		case onlyWarns && (s.diag == nil || !keepsFailing(s.diag.Repairs)) && reportsRisk():
			// No other check reports a hung disk or the first failed repair. checkRepairs reports later failures.
			e.find(warning, "server", s, "%s", row.Warning).advise("Fix that before you restart it.")
		case onlyWarns && s.diag == nil: // other checks read the same from diag
			e.find(warning, "server", s, "%s", row.Warning).advise("For details, add diag to 4lw.commands.whitelist.")
		case row.State == words.Ready, e.leaderHasAllVoters() && !s.up: // a firewall hides it from this machine alone
		case row.State == words.Unknown:
			if !slices.ContainsFunc(e.servers, func(s *server) bool { return s.members() != nil }) { // see checkCoverage
				e.unchecked(s, row.Reason, "server")
			}
		case row.State == words.Down:
			e.find(warning, "server", s, "the member does not respond: %s", problem).advise(adviceStart)
		default:
			e.find(failure, "server", s, "%s", problem).advise(sentence(cmp.Or(advice, "see its log")))
		}
	}
}

// statusRows also returns the client that has asked the servers.
func (e *exam) statusRows() ([]words.Status, words.Client) {
	client := e.Client
	var addrs []string
	for _, s := range e.servers {
		if !s.up || s.atLimit {
			continue
		}
		addrs = append(addrs, s.addr)
		if s.ownAddr {
			client.TLS = dial.LocalTLS(e.TLS, s.cfg)
		}
	}
	if len(e.withRole("standalone")) > 0 {
		return client.Status(e.ctx, addrs), client
	}
	return members.Assess(e.ctx, client, addrs).Rows, client
}

func (e *exam) leaderHasAllVoters() bool {
	return slices.ContainsFunc(e.withRole("leader"), func(s *server) bool {
		synced, known := s.syncedVotingFollowers()
		return known && synced >= s.metrics["quorum_size"]-1
	})
}

func sentence(text string) string {
	return strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
}
