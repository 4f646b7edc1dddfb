// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"errors"
	"net/url"
	"slices"
	"strings"
)

// answer is the result of a command.
type answer interface {
	// appendText appends the answer in the format of the four-letter word.
	appendText(b []byte) []byte
	// fields returns the answer as the admin server gives it.
	fields() Object
}

// command is one row of the table.
type command struct {
	// names are those of the admin server, the primary one first.
	names string
	// run collects the answer. It is nil if the command is not a four-letter word.
	run func(*Admin) answer
	// query, if not nil, answers the admin server in place of run.
	query func(*Admin, url.Values) (Object, error)
	// leaderless says where the command is answered even if the server is not serving.
	leaderless where
	// named is set if the word changes the ensemble. The whitelist must then name it; * is not enough.
	named bool
}

type where uint8

const (
	asWord where = 1 << iota
	asJSON
)

// commands holds the four-letter words (docs/protocol/client.md#four-letter-words) and the
// commands of the admin server.
var commands = map[string]command{
	"conf": {names: "configuration conf config", run: (*Admin).settings},
	"cons": {names: "connections cons", run: (*Admin).connectionList},
	"crst": {names: "connection_stat_reset crst", run: (*Admin).resetConnections},
	"dirs": {names: "dirs", run: (*Admin).directories},
	"dump": {names: "dump", run: (*Admin).dump},
	"envi": {names: "environment env envi", run: (*Admin).environment, leaderless: asWord | asJSON},
	"gtmk": {names: "get_trace_mask gtmk", run: (*Admin).getTraceMask, leaderless: asWord | asJSON},
	"hash": {names: "hash", run: (*Admin).digests, leaderless: asWord},
	"isro": {names: "is_read_only isro", run: (*Admin).writable, leaderless: asWord},
	"mntr": {names: "monitor mntr", run: (*Admin).monitor},
	"ruok": {names: "ruok", run: func(*Admin) answer { return word("imok") }, leaderless: asWord},
	"srst": {names: "stat_reset srst", run: (*Admin).resetStats},
	"srvr": {names: "server_stats srvr", run: (*Admin).status},
	"stat": {names: "stats stat", run: (*Admin).statusWithClients},
	"stmk": {names: "set_trace_mask stmk", run: (*Admin).getTraceMask, query: (*Admin).setTraceMask, leaderless: asWord | asJSON},
	"wchc": {names: "watches wchc", run: (*Admin).watchesBySession},
	"wchp": {names: "watches_by_path wchp", run: (*Admin).watchesByPath},
	"wchs": {names: "watch_summary wchs", run: (*Admin).watchSummary},

	// Only paddock has these words.
	"diag": {run: (*Admin).diagnostics, leaderless: asWord},
	"hand": {run: (*Admin).handOver, leaderless: asWord, named: true},
	"link": {run: (*Admin).links, leaderless: asWord},
	"lnge": {run: (*Admin).lineage, leaderless: asWord},
	"redy": {run: (*Admin).readiness, leaderless: asWord},
	"tops": {run: (*Admin).usageReport},

	"icfg": {names: "initial_configuration icfg", query: (*Admin).initialConfiguration},
	"lead": {names: "leader lead", query: (*Admin).leader},
	"lsnp": {names: "last_snapshot lsnp", query: (*Admin).lastSnapshot},
	"obsr": {names: "observers obsr", query: (*Admin).observers},
	"orst": {names: "observer_connection_stat_reset orst", query: (*Admin).resetObservers},
	"sysp": {names: "system_properties sysp", query: (*Admin).properties, leaderless: asJSON},

	"followers":   {names: "followers", query: (*Admin).followers, leaderless: asJSON},
	"provenance":  {names: "provenance", query: (*Admin).provenance},
	"voting_view": {names: "voting_view", query: (*Admin).votingView},
	"zabstate":    {names: "zabstate", query: (*Admin).zabState, leaderless: asJSON},
}

// ErrNotServing is the error of most commands while the server serves no clients.
var ErrNotServing = errors.New(strings.TrimSpace(notServing))

// Commands returns the primary names of the admin server's commands, sorted.
func Commands() (names []string) {
	for _, c := range commands {
		if name, _, _ := strings.Cut(c.names, " "); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Primary returns the primary name of the command with this name or alias, or "".
func Primary(name string) string {
	_, primary := lookup(name)
	return primary
}

func lookup(name string) (c command, primary string) {
	for _, c := range commands {
		if names := strings.Fields(c.names); slices.Contains(names, name) {
			return c, names[0]
		}
	}
	return command{}, ""
}

// Command runs a command of the admin server. A failure is in the answer's field error. The
// answer lists only the paths for which shows is true.
func (a *Admin) Command(name string, params url.Values, shows func(path string) bool) Object {
	cmd, primary := lookup(name)
	a = a.frozen()
	switch {
	case primary == "":
		return Object{{"command", name}, {"error", "Unknown command: " + name}}
	case cmd.leaderless&asJSON == 0 && !a.Serving():
		return Result(primary, nil, ErrNotServing)
	case cmd.query == nil:
		return Result(primary, fieldsShown(cmd.run(a), shows), nil)
	}
	fields, err := cmd.query(a, params)
	if err != nil {
		return Object{{"error", err.Error()}, {"command", primary}} // in Apache's order
	}
	return Result(primary, fields, nil)
}
