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
}

// command is one row of the table.
type command struct {
	// names are those of the admin server, the primary one first.
	names string
	run   func(*Admin) answer // nil: a word of the protocol that is not served yet
	// always is set if the word is answered even without a leader.
	always bool
	// named is set if the word changes state. The whitelist must then name it; * is not enough.
	named bool
}

// commands holds the four-letter words of the protocol
// (docs/protocol/client.md#four-letter-words) and hand, which only paddock has.
var commands = map[string]command{
	"conf": {run: (*Admin).settings},
	"cons": {run: (*Admin).connectionList},
	"dump": {run: (*Admin).dump},
	"envi": {names: "environment env envi", run: (*Admin).environment, always: true},
	"hand": {run: (*Admin).handOver, always: true, named: true},
	"isro": {run: (*Admin).writable, always: true},
	"mntr": {names: "monitor mntr", run: (*Admin).monitor},
	"ruok": {names: "ruok", run: func(*Admin) answer { return word("imok") }, always: true},
	"srvr": {run: (*Admin).status},
	"stat": {run: (*Admin).statusWithClients},
	"wchs": {run: (*Admin).watchSummary},

	"crst": {}, "dirs": {}, "gtmk": {}, "hash": {}, "srst": {}, "stmk": {}, "wchc": {}, "wchp": {},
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

// Primary returns the primary name of the command with this name or alias.
func Primary(name string) (primary string, ok bool) {
	_, primary = lookup(name)
	return primary, primary != ""
}

func lookup(name string) (c command, primary string) {
	for _, c := range commands {
		if names := strings.Fields(c.names); slices.Contains(names, name) {
			return c, names[0]
		}
	}
	return command{}, ""
}

// Command runs a command of the admin server. A failure is in the answer's field error.
func (a *Admin) Command(name string, params url.Values) Object {
	cmd, primary := lookup(name)
	a = a.frozen()
	switch {
	case primary == "":
		return Object{{"command", name}, {"error", "Unknown command: " + name}}
	case primary != "environment" && !a.Serving():
		return Result(primary, nil, ErrNotServing)
	}
	return Result(primary, cmd.run(a).(interface{ fields() Object }).fields(), nil)
}
