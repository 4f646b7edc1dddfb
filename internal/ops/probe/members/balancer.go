// SPDX-License-Identifier: Apache-2.0

package members

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
)

const (
	// An address counts as one server's if this many connections in a row reach that server.
	// A random choice between two servers passes once in 2,048 times.
	samples = 12
	// sampleTime bounds each word of a sample, because the caller will wait for a stalled server again.
	sampleTime = 3 * time.Second
)

// A BalancerError says that an address leads to several servers, and that some cannot be asked directly.
type BalancerError struct {
	Addr    string
	Missing List // the members without a usable address; one entry with the ID "*" if no server lists them
}

func (e *BalancerError) Error() string { return e.Addr + ": " + e.Problem() + ". " + e.Advice() }

// Problem describes the error without the address.
func (e *BalancerError) Problem() string {
	const several = "the address leads to several servers, as a load balancer does, and "
	if e.Missing[0].ID == anyID {
		return several + "they do not list their members"
	}
	var names []string
	for _, m := range e.Missing {
		names = append(names, "server."+m.ID)
	}
	return several + strings.Join(names, ", ") + " cannot be reached directly"
}

// Advice says what to do, in one sentence.
func (e *BalancerError) Advice() string {
	return "Pass each member's own client address, on a host that can reach them."
}

// anyID stands for members that no server lists.
const anyID = "*"

// OwnAddrs replaces each of addrs that leads to several servers, as a load balancer's does, with the members' own
// client addresses. Responses from such an address must not be combined, so it is never in the result.
// It opens a session only to list the members behind such an address, if they refuse conf.
func OwnAddrs(ctx context.Context, c words.Client, addrs []string) (own []string, unresolved []*BalancerError) {
	ids, several := make([]string, len(addrs)), make([]bool, len(addrs))
	words.InParallel(len(addrs), func(i int) { ids[i], several[i] = sample(ctx, c, addrs[i]) })
	for i, addr := range addrs {
		if !several[i] {
			own = append(own, addr)
		}
	}
	for i, addr := range addrs {
		if !several[i] || slices.Index(addrs, addr) < i {
			continue
		}
		var missing List
		for _, m := range behind(ctx, c, addr) {
			switch {
			case slices.Contains(ids, m.ID) || slices.Contains(own, m.Addr):
				// A second address would look like a duplicate server ID.
			case m.Addr == "":
				missing = append(missing, m)
			default:
				own = append(own, m.Addr)
			}
		}
		if missing != nil {
			unresolved = append(unresolved, &BalancerError{addr, missing})
		}
	}
	return own, unresolved
}

// sample reports whether addr leads to several servers. If not, it returns the server's ID, or "" if that is unknown.
func sample(ctx context.Context, c words.Client, addr string) (id string, several bool) {
	c.Timeout = min(c.Timeout, sampleTime)
	c, err := c.Resolve(ctx, addr)
	if err != nil {
		return "", false
	}
	if namesSeveral(ctx, c, addr) {
		return "", true
	}
	first, err := identify(ctx, c, addr)
	if err != nil || first.mode == "standalone" {
		return "", false
	}
	if first.config != nil { // a member's own address needs no samples
		line, listed := first.config.Member(words.Number(first.id))
		if listed && ownAddr(c, first.config, line, addr) == addr {
			return first.id, false
		}
	}
	for range samples - 1 {
		next, err := first.again(ctx, c, addr)
		if words.TimedOut(err) {
			break
		}
		if first.id == "" && first.mode == "" { // it is not serving, so compare the others
			first = next
		}
		if err == nil && first.differsFrom(next) {
			return "", true
		}
	}
	return first.id, false
}

// namesSeveral reports whether the name in addr, which c has resolved, has the IP addresses of different servers, as a
// headless Service's does. Samples would miss that, because they all reach the first address.
func namesSeveral(ctx context.Context, c words.Client, addr string) bool {
	clients := c.PerIP()
	if len(clients) < 2 {
		return false
	}
	found := make([]responder, len(clients))
	words.InParallel(len(clients), func(i int) {
		found[i], _ = identify(ctx, clients[i], addr) // after an error it is zero, and differs from none
	})
	return slices.ContainsFunc(found, func(r responder) bool { return slices.ContainsFunc(found, r.differsFrom) })
}

// A responder is what a server reveals about itself without a session.
type responder struct {
	id      string // "" if it is Apache's, and refuses conf or is not serving
	mode    string // "" if it is not serving, or was not asked
	paddock bool
	config  *quorum.Config // nil if it is unknown
}

// identify fails unless a server responds at addr. Behind a load balancer, each field may be another server's.
func identify(ctx context.Context, c words.Client, addr string) (responder, error) {
	srvr, err := c.SrvrWithRetry(ctx, addr)
	if err != nil && err != words.ErrNotServing {
		return responder{}, err
	}
	r := responder{mode: srvr.Mode, paddock: srvr.Paddock}
	if r.mode == "standalone" {
		return r, nil
	}
	r.id, r.config, _ = askConf(ctx, c, addr) // after an error, both are zero
	if r.id == "" && (r.paddock || r.mode == "") {
		r.id, _ = askLineageID(ctx, c, addr) // likewise
		r.paddock = r.paddock || r.id != ""
	}
	return r, nil
}

// askLineageID asks a paddock server for its ID. That needs neither a leader nor a whitelist entry.
func askLineageID(ctx context.Context, c words.Client, addr string) (string, error) {
	l, err := c.Lineage(ctx, addr)
	return l.Server, err
}

// again asks at addr with the one word that suits a server like r.
func (r responder) again(ctx context.Context, c words.Client, addr string) (next responder, err error) {
	switch {
	case r.paddock:
		next.id, err = askLineageID(ctx, c, addr)
	case r.id != "":
		next.id, _, err = askConf(ctx, c, addr)
	default:
		var srvr words.Srvr
		srvr, err = c.Srvr(ctx, addr)
		next.mode = srvr.Mode
	}
	return next, err
}

// differsFrom compares the modes only for lack of IDs. An election takes longer than the samples.
func (r responder) differsFrom(o responder) bool {
	if r.id != "" && o.id != "" {
		return r.id != o.id
	}
	return r.mode != "" && o.mode != "" && r.mode != o.mode
}

// behind returns the members behind a load balancer. A member's Addr is "" if it is unknown or leads to another server.
// A member that does not respond keeps its Addr, so that it is reported as down. But if none responds, all are "":
// the load balancer does reach a member, so the fault is in the route from this host.
func behind(ctx context.Context, c words.Client, balancer string) List {
	config := membersAt(ctx, c, balancer)
	if config == nil {
		return List{{ID: anyID}}
	}
	c.Timeout = min(c.Timeout, sampleTime)
	list, reached := make(List, len(config.Members)), make([]bool, len(config.Members))
	words.InParallel(len(list), func(i int) {
		line := config.Members[i]
		m := &list[i]
		m.ID, m.Host = fmt.Sprint(line.ID), line.Addrs[0].Host
		addr := ownAddr(c, config, line, balancer)
		if addr == "" || addr == balancer {
			return
		}
		r, err := identify(ctx, c, addr)
		if cmp.Or(r.id, m.ID) == m.ID {
			m.Addr, reached[i] = addr, err == nil
		}
	})
	if !slices.Contains(reached, true) {
		for i := range list {
			list[i].Addr = ""
		}
	}
	return list
}

// membersAt returns the membership behind a load balancer, or nil. Some of the servers there may not be serving.
func membersAt(ctx context.Context, c words.Client, balancer string) *quorum.Config {
	for range samples {
		_, config, err := askConfOrZnode(ctx, c, balancer)
		if listsMembers(config) {
			return config
		}
		if err != words.ErrNotServing && !words.HungUp(err) {
			break
		}
	}
	return nil
}

// ownAddr returns the client address of a member that the server at known has listed, or "" if it is unknown.
func ownAddr(c words.Client, config *quorum.Config, line quorum.Member, known string) string {
	addr := ClientAddr(config, line, c.TLS != nil, known, sameHost)
	if elsewhere(addr, known) {
		return ""
	}
	return addr
}
