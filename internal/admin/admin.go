// SPDX-License-Identifier: Apache-2.0

// Package admin answers questions about a running server.
//
// Each command is one row of a table: its name, and a function that collects the answer. An
// answer is a value that formats itself. FourLetter serves the table on the client port.
//
//	FourLetter("srvr") ── whitelist ── commands["srvr"] ── serverStatus ── text
//
// The texts have the shape of Apache's 3.9, line by line, because scripts and
// exporters read them; the values are this server's.
package admin

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"paddock/internal/config"
	"paddock/internal/ensemble"
	"paddock/internal/pipeline"
)

// Source supplies the data for the answers. Its functions must be safe for concurrent use.
type Source struct {
	Pipeline *pipeline.Pipeline
	Config   *config.Config
	Started  time.Time
	Version  string // of paddock, such as 0.1.0

	OpenConnections func() int   // of the client ports, those without a session included
	Rejected        func() int64 // connections refused for maxClientCnxns or maxCnxns
	Fsyncs          func() int64 // of the transaction log
	Snapshots       func() int64 // written since start

	// Connections visits every connection, including those without a session.
	Connections func(visit func(*pipeline.Client))
	// FsyncTime returns the total duration of the log's fsyncs.
	FsyncTime func() time.Duration

	// The remaining fields may be nil.

	// Ensemble returns the server's state in its ensemble. It is nil on a single server.
	Ensemble func() ensemble.Health
	// HandOver transfers leadership to another server. It is nil on a single server.
	HandOver func(ctx context.Context) (ensemble.Handed, error)
	// ClientAddr returns the address of the client port, which the system may have chosen. It
	// returns nil until the port is open.
	ClientAddr func() net.Addr
	// TLS returns the state of TLS.
	TLS func() TLS
}

// Admin answers commands. Use New.
type Admin struct {
	src   Source
	built time.Time
	words *atomic.Int64 // four-letter words received: each counts as one packet
}

// New returns an Admin on src.
func New(src Source) *Admin { return &Admin{src: src, built: buildTime(), words: new(atomic.Int64)} }

// OnPort returns an Admin that lists only the connections of one port, as Apache's server
// does. So the plain port does not show the addresses of TLS clients.
func (a *Admin) OnPort(connections func(visit func(*pipeline.Client))) *Admin {
	b := *a
	b.src.Connections = connections
	return &b
}

// answer is the result of a command.
type answer interface {
	// appendText appends the answer in the format of the four-letter word.
	appendText(b []byte) []byte
}

// command is one row of the table.
type command struct {
	run func(*Admin) answer // nil: a word of the protocol that is not served yet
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
	"envi": {run: (*Admin).environment, always: true},
	"hand": {run: (*Admin).handOver, always: true, named: true},
	"isro": {run: (*Admin).writable, always: true},
	"mntr": {run: (*Admin).monitor},
	"ruok": {run: func(*Admin) answer { return word("imok") }, always: true},
	"srvr": {run: (*Admin).status},
	"stat": {run: (*Admin).statusWithClients},
	"wchs": {run: (*Admin).watchSummary},

	"crst": {}, "dirs": {}, "gtmk": {}, "hash": {}, "srst": {}, "stmk": {}, "wchc": {}, "wchp": {},
}

// telnetInterrupt is what a telnet client sends at Ctrl-C. It is a word that
// does nothing.
const telnetInterrupt = "\xff\xf4\xff\xfd"

// FourLetter answers a four-letter word, and returns nil for anything else. The caller must
// close the connection afterwards.
func (a *Admin) FourLetter(name string) []byte {
	cmd, ok := commands[name]
	if !ok && name != telnetInterrupt {
		return nil
	}
	a.words.Add(1)
	a = a.frozen()
	switch {
	case !ok:
		return nil
	case !a.allows(name, cmd.named):
		return []byte(name + " is not executed because it is not in the whitelist.\n")
	case cmd.run == nil:
		return []byte(name + " is not supported by this server yet.\n")
	case !cmd.always && a.mode() == "":
		return []byte(notServing)
	}
	return cmd.run(a).appendText(nil)
}

func (a *Admin) allows(name string, named bool) bool {
	if named {
		return a.src.Config.FourLetterWords.Words[name]
	}
	return a.src.Config.FourLetterWords.Allows(name) || name == "isro" && a.src.Config.ReadOnlyMode
}

// word is an answer without a trailing newline.
type word string

func (w word) appendText(b []byte) []byte { return append(b, w...) }
