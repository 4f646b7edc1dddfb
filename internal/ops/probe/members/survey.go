// SPDX-License-Identifier: Apache-2.0

package members

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
)

// A Survey holds what the members have said about their ensemble. It takes longer than their states, and changes
// less often. It is immutable.
type Survey struct {
	config     *quorum.Config       // nil if no server lists the members
	statements map[string]statement // by address
}

type statement struct {
	words.Lineage                // zero for Apache ZooKeeper
	config        *quorum.Config // its own membership, or nil
	risk          string         // why a restart is unsafe, beside the reasons in Warning
	linksPassed   bool
}

// TakeSurvey asks the servers at addrs, and opens no session. If none lists the members, it keeps those of last.
// Apache ZooKeeper logs a stack trace for each test of a link. So while a voter may be Apache's, a server that
// has passed that test in last is not asked again until it restarts.
func TakeSurvey(ctx context.Context, c words.Client, addrs []string, last Survey) Survey {
	rows, configs := make([]words.Status, len(addrs)), make([]*quorum.Config, len(addrs))
	words.InParallel(len(addrs), func(i int) {
		rows[i], _ = c.StatusOf(ctx, addrs[i])
		if rows[i].State == words.Ready {
			_, configs[i], _ = askConf(ctx, c, addrs[i]) // after an error, lnge may still list the members
		}
	})
	earlier := last.statements
	if last.hasOnlyPaddockVoters() {
		earlier = nil
	}
	s := survey(ctx, c, rows, configs, earlier)
	if slices.ContainsFunc(configs, listsMembers) {
		s.config = configs[mostCommon(configs)]
	} else if !slices.ContainsFunc(rows, isStandalone) {
		s.config = last.config
	}
	return s
}

func (s Survey) hasOnlyPaddockVoters() bool {
	ids := map[string]bool{}
	for _, st := range s.statements {
		ids[st.Server] = true
	}
	isOther := func(id int64) bool { return !ids[fmt.Sprint(id)] }
	return s.config != nil && !slices.ContainsFunc(s.config.Voters(), isOther)
}

// survey asks the servers that respond. configs has each row's own membership, and it fills in those that are nil.
func survey(
	ctx context.Context, c words.Client, rows []words.Status, configs []*quorum.Config, earlier map[string]statement,
) Survey {
	all := make([]statement, len(rows))
	// A member that is down fails the check by itself, and would put a warning on all the others.
	testLinks := !slices.ContainsFunc(rows, func(s words.Status) bool { return s.State == words.Down })
	words.InParallel(len(rows), func(i int) {
		if !responds(rows[i]) || isApache(ctx, c, rows[i].Addr) {
			return
		}
		l, err := c.Lineage(ctx, rows[i].Addr)
		st := &all[i]
		st.Lineage = l
		if words.TimedOut(err) { // other errors can come from Apache ZooKeeper without a leader
			st.risk = "its warnings could not be read: " + err.Error()
		}
		if st.Members == "" {
			return
		}
		outline, _ := quorum.ParseOutline(st.Members) // after an error, its membership stays unknown
		configs[i] = cmp.Or(configs[i], outline)
		was := earlier[rows[i].Addr]
		st.linksPassed = was.linksPassed && was.Started == st.Started
		if testLinks && !st.linksPassed {
			st.risk = linkWarning(ctx, c, rows[i].Addr)
			st.linksPassed = st.risk == ""
		}
	})
	s := Survey{statements: map[string]statement{}}
	for i, row := range rows {
		all[i].config = configs[i]
		s.statements[row.Addr] = all[i]
	}
	return s
}

func linkWarning(ctx context.Context, c words.Client, addr string) string {
	voters, byTLS, bySASL, err := c.Unreachable(ctx, addr)
	advice := "Check its server list, the firewall, and that no other process has the port"
	if bySASL {
		advice = "Give all servers matching quorum SASL settings and credentials, and restart the leader last"
	}
	if byTLS {
		advice = "Check the quorum certificates. If a majority has bad ones, restart all of them at once"
	}
	switch {
	case err != nil:
		return "its connections to the other voters could not be tested: " + err.Error()
	case voters != "":
		return "it cannot open a new connection to " + voters + ", so the next election may fail. " + advice
	}
	return ""
}

func responds(s words.Status) bool     { return s.State == words.Ready || s.State == words.NotReady }
func isReady(s words.Status) bool      { return s.State == words.Ready }
func isLeader(s words.Status) bool     { return s.Mode == "leader" }
func isStandalone(s words.Status) bool { return s.Mode == "standalone" }

// apply adds the statements to rows, and makes the servers not ready that do not fit the others.
// If there are any, it returns the summary.
func (s Survey) apply(rows []words.Status) (conflict string) {
	configs := make([]*quorum.Config, len(rows))
	for i := range rows {
		row, st := &rows[i], s.statements[rows[i].Addr]
		if !isReady(*row) {
			continue
		}
		configs[i] = st.config
		row.Warning = cmp.Or(st.Warning, row.Warning)
		row.Unsafe = st.Unsafe || st.risk != ""
		if st.risk != "" {
			row.Warn(st.risk)
		}
		if st.SecondEnsemble != "" {
			row.State, row.Reason = words.NotReady, st.Alarm()
		}
	}
	switch strangers, disagree := s.markStrangers(rows), markDisagreement(rows, configs); {
	case disagree:
		return "the members disagree about the quorum; stopping one may stop all service"
	case strangers:
		return "the servers are not of one ensemble"
	}
	return ""
}
