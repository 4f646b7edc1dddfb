// SPDX-License-Identifier: Apache-2.0

package top

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/words"
)

// frame is one report on all servers.
type frame struct {
	Time       time.Time   `json:"time"`
	Servers    []serverRow `json:"servers"`
	Operations []usage.Row `json:"operations"`
	Paths      []usage.Row `json:"paths"`
	Clients    []usage.Row `json:"clients"`
}

type serverRow struct {
	usage.Row
	Mode    string  `json:"mode,omitempty"`
	Seconds float64 `json:"seconds"`         // that the rates cover
	Note    string  `json:"note,omitempty"`  // why some figures are missing
	Failure string  `json:"error,omitempty"` // why all are
}

// poll asks the servers at the same time.
func poll(servers []*server) frame {
	f := frame{Time: time.Now(), Servers: make([]serverRow, len(servers))}
	reports := make([]usage.Report, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		wg.Go(func() {
			row := &f.Servers[i]
			r, err := s.report(row)
			if err != nil {
				r, row.Failure, s.before = usage.Report{Total: unknownRow("")}, err.Error(), counters{}
			}
			r.Total.Name = s.addr
			reports[i], row.Row, row.Seconds = r, r.Total, r.Seconds
		})
	}
	wg.Wait()
	f.sum(reports)
	return f
}

// sum fills the tables from the reports of all servers.
func (f *frame) sum(reports []usage.Report) {
	f.Operations = sumTable(reports, func(r usage.Report) []usage.Row { return r.Operations })
	f.Paths = sumTable(reports, func(r usage.Report) []usage.Row { return r.Paths })
	for _, r := range reports {
		for _, row := range r.Clients {
			row.Server = r.Total.Name
			f.Clients = append(f.Clients, row)
		}
		counted := map[string]bool{}
		for _, row := range r.Paths {
			counted[row.Name] = row.Requests.Known()
		}
		for i, row := range f.Paths {
			if r.Unlisted > 0 && !counted[row.Name] {
				f.Paths[i].Error += r.Unlisted
			}
		}
	}
}

// sumTable adds the rows of equal name. A figure is unknown only if no server knows it.
func sumTable(reports []usage.Report, table func(usage.Report) []usage.Row) []usage.Row {
	sums := map[string]usage.Row{}
	for _, r := range reports {
		for _, row := range table(r) {
			if sum, ok := sums[row.Name]; ok {
				row = addKnown(sum, row)
			}
			sums[row.Name] = row
		}
	}
	return slices.Collect(maps.Values(sums))
}

func addKnown(a, b usage.Row) usage.Row {
	values := func(r *usage.Row) []*usage.Value {
		return []*usage.Value{&r.Requests, &r.MeanMs, &r.MaxMs, &r.In, &r.Out, &r.Events, &r.Watches, &r.Ephemerals}
	}
	sum := a
	sum.Add(b)
	sum.Ephemerals = max(a.Ephemerals, b.Ephemerals) // every member has the same znodes
	for _, part := range [][]*usage.Value{values(&a), values(&b)} {
		for i, v := range values(&sum) {
			if !v.Known() {
				*v = *part[i]
			}
		}
	}
	return sum
}

// top returns f with the n highest rows of each table.
func (f frame) top(o usage.Order, n int) frame {
	f.Operations, f.Paths, f.Clients = o.Top(f.Operations, n), o.Top(f.Paths, n), o.Top(f.Clients, n)
	return f
}

// server is a server that top follows.
type server struct {
	addr   string
	ask    func(word string) (string, error)
	before counters // of the last poll, if it used the standard words
}

// errRefused means that a word is not in the whitelist, or that the server does not know it.
var errRefused = errors.New("no answer: this is not a client port, or it requires TLS, or it has too many connections")

func (s *server) word(name string) (string, error) {
	text, err := s.ask(name)
	switch {
	case err != nil:
		return "", err
	case text == "" || strings.HasPrefix(text, name+" is not executed"):
		return "", errRefused
	case strings.HasPrefix(text, "This ZooKeeper instance is not currently serving"):
		return "", errors.New("it is not serving requests")
	}
	return text, nil
}

// report asks for the server's figures, and sets the mode and the note of row.
func (s *server) report(row *serverRow) (r usage.Report, err error) {
	text, err := s.word("srvr")
	if err != nil {
		return r, err
	}
	srvr := words.Pairs(text, "\n", ": ")
	if row.Mode = srvr["Mode"]; row.Mode == "" {
		return r, errRefused
	}
	// Apache's server logs a warning for a word that it does not know.
	if !strings.Contains(srvr["Zookeeper version"], "-paddock-") {
		r, row.Note, err = s.standardReport(srvr, time.Now())
		return r, err
	}
	if text, err = s.word("tops"); errors.Is(err, errRefused) {
		row.Note = "for all figures, add tops to 4lw.commands.whitelist"
		r, _, err = s.standardReport(srvr, time.Now())
		return r, err
	}
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return r, fmt.Errorf("the answer to tops: %w", err)
	}
	if slices.ContainsFunc(slices.Concat(r.Paths, r.Clients), func(p usage.Row) bool { return strings.HasSuffix(p.Name, usage.Hidden) }) {
		row.Note = "to see hidden names, name tops in 4lw.commands.whitelist"
	}
	return r, nil
}
