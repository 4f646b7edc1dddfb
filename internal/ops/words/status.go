// SPDX-License-Identifier: Apache-2.0

// Package words asks servers whether they are ready. It uses only four-letter words that every
// whitelist allows, so it opens no session and causes no transaction.
package words

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"sync"
	"text/tabwriter"
)

// Ask sends a four-letter word to a server and returns the answer.
type Ask func(addr, word string) (string, error)

// The states of a server.
const (
	ready    = "ready"
	notReady = "not-ready"
	down     = "down"
)

// line is the report on one server.
type line struct{ state, mode, zxid, reason string }

// Report asks the servers at the same time, and writes a line for each in their order. It
// reports whether all are ready.
func Report(w io.Writer, addrs []string, ask Ask) (allReady bool, err error) {
	lines := make([]line, len(addrs))
	var wg sync.WaitGroup
	for i, addr := range addrs {
		wg.Go(func() { lines[i] = check(addr, ask) })
	}
	wg.Wait()
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	allReady = true
	for i, l := range lines {
		allReady = allReady && l.state == ready
		cells := []string{addrs[i], l.state, cmp.Or(l.mode, "-"), cmp.Or(l.zxid, "-"), l.reason}
		fmt.Fprintln(table, strings.TrimSpace(strings.Join(cells, "\t")))
	}
	return allReady, table.Flush()
}

func check(addr string, ask Ask) line {
	text, err := ask(addr, "srvr")
	if err != nil {
		return line{state: down, reason: err.Error()}
	}
	l := line{state: notReady, mode: Field(text, "Mode"), zxid: Field(text, "Zxid")}
	switch {
	case strings.Contains(text, "not currently serving requests"):
		l.reason = "it is not serving requests"
	case l.mode == "":
		return line{state: down, reason: "no answer to srvr: this is not a client port, or it requires TLS, or it has too many connections"}
	case l.mode == "read-only":
		l.reason = "it has no leader"
	case !strings.Contains(Field(text, "Zookeeper version"), "-paddock-"):
		l.state = ready // Apache's server logs a warning for a word that it does not know
	default:
		if l.reason = askReady(addr, ask); l.reason == "" {
			l.state = ready
		}
	}
	return l
}

// askReady returns the reason why a paddock server is not ready, or "". A version without the
// word answers nothing, and counts as ready because it serves.
func askReady(addr string, ask Ask) (reason string) {
	text, err := ask(addr, "redy")
	if err != nil {
		return err.Error()
	}
	return Field(text, "not ready")
}

// Field returns the value of the line "name: value", or "".
func Field(text, name string) string {
	for l := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(l, name+": "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
