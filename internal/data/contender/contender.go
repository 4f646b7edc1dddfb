// SPDX-License-Identifier: Apache-2.0

// Package contender reads the names of the znodes with which callers stand in line for a lock or
// an election, as Curator and kazoo write them. The recipes and the tools share it, so they agree
// on who holds a lock.
package contender

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Marker stands before the sequence number in the name of a contender's znode.
type Marker struct {
	Curator, Kazoo string
	Shared         bool // contenders with this marker do not wait for each other
}

// The markers. In kazoo's layout the first three are the same.
var (
	Lock  = Marker{Curator: "lock-", Kazoo: "__lock__"}
	Latch = Marker{Curator: "latch-", Kazoo: "__lock__"}
	Write = Marker{Curator: "__WRIT__", Kazoo: "__lock__"}
	Read  = Marker{Curator: "__READ__", Kazoo: "__rlock__", Shared: true}
)

// CuratorLease matches the name of a lease of Curator's semaphore.
var CuratorLease = regexp.MustCompile(`lease-\d{10}$`)

// KazooLease matches the name of a holder of kazoo's semaphore.
var KazooLease = regexp.MustCompile(`^[0-9a-f]{32}$`)

// A Contender is the znode of a caller that holds a lock or waits for it.
type Contender struct {
	Name     string
	Sequence uint64
	Marker   Marker
	ByKazoo  bool
}

// Parse accepts every marker, so that a wrong layout cannot make a caller overlook a
// holder. It refuses the numbers of an exhausted counter, which repeat or are negative.
func Parse(name string) (Contender, bool) {
	cut := max(len(name)-10, 0)
	for _, m := range []Marker{Lock, Latch, Write, Read} {
		if byKazoo := strings.HasSuffix(name[:cut], m.Kazoo); byKazoo || strings.HasSuffix(name[:cut], m.Curator) {
			sequence, err := strconv.ParseUint(name[cut:], 10, 64)
			return Contender{name, sequence, m, byKazoo}, err == nil && sequence < math.MaxInt32
		}
	}
	return Contender{}, false
}

// Line returns the contenders among names, in the order of their arrival.
func Line(names []string) (line []Contender) {
	for _, name := range names {
		if c, ok := Parse(name); ok {
			line = append(line, c)
		}
	}
	slices.SortFunc(line, func(a, b Contender) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return line
}

// Blocker returns the nearest of names that c must wait for, or "".
func (c Contender) Blocker(names []string) string {
	var nearest Contender
	for _, name := range names {
		other, ok := Parse(name)
		if ok && other.Sequence < c.Sequence && other.Sequence >= nearest.Sequence && !(c.Marker.Shared && other.Marker.Shared) {
			nearest = other
		}
	}
	return nearest.Name
}
