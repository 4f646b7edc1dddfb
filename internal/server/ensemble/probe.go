// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// LinkFailures holds the errors of new connections to other voters, by their IDs.
type LinkFailures map[int64]error

// String lists the failures without names and addresses.
func (f LinkFailures) String() string {
	var list []string
	for _, sid := range slices.Sorted(maps.Keys(f)) {
		name := fmt.Sprint("server ", sid)
		if errors.Is(f[sid], peernet.ErrQuorumPort) {
			name = "the quorum port of " + name
		}
		list = append(list, fmt.Sprintf("%s (%s)", name, peernet.Summary(f[sid])))
	}
	return strings.Join(list, ", ")
}

// HasTLS reports whether TLS is among the causes.
func (f LinkFailures) HasTLS() bool {
	isTLS := func(err error) bool { return peernet.IsSecurityError(err) && !peernet.IsSASLError(err) }
	return slices.ContainsFunc(slices.Collect(maps.Values(f)), isTLS)
}

// HasSASL reports whether SASL is among the causes.
func (f LinkFailures) HasSASL() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(f)), peernet.IsSASLError)
}

// ProbeLinks tests new connections to each other voter, as an election needs them. An observer tests none.
func (d *Driver) ProbeLinks(ctx context.Context) LinkFailures {
	members := d.view.membership()
	failures := LinkFailures{}
	if !members.IsVoter(d.opt.Sid) {
		return failures
	}
	errs := make([]error, len(members.Members))
	leader := d.Health().Leader
	var wg sync.WaitGroup
	for i, m := range members.Members {
		if m.ID != d.opt.Sid && !m.Observer {
			wg.Go(func() { errs[i] = d.ballots.Probe(ctx, m, m.ID == leader) })
		}
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			failures[members.Members[i].ID] = err
		}
	}
	return failures
}

// checkElection returns an error if a leader would give up working connections for ones that fail. One follower that
// is out of reach may have just stopped, and the others can do without it. One that runs, but fails TLS or SASL or has
// no working quorum port, may win the election.
func (d *Driver) checkElection(ctx context.Context) error {
	if d.view.current().Role != proto.Leading {
		return nil // transfer has the reason
	}
	failures := d.ProbeLinks(ctx)
	members, synced := d.view.membership(), d.view.synced(d.opt.Sid)
	maps.DeleteFunc(failures, func(sid int64, _ error) bool { return !synced(sid) })
	works := func(sid int64) bool { return synced(sid) && failures[sid] == nil }
	cannotLead := errors.Is(errors.Join(slices.Collect(maps.Values(failures))...), peernet.ErrQuorumPort)
	if len(failures) > 0 && (cannotLead || failures.HasTLS() || failures.HasSASL() || !members.Quorum(works)) {
		return fmt.Errorf("%w: the election would fail, because this server cannot open a new connection to %s",
			ErrNotHanded, failures)
	}
	return nil
}

// sharesQuorumPort reports whether another member has own's quorum address. That works, because only a leader listens.
func sharesQuorumPort(own quorum.Member, members *quorum.Config) bool {
	return slices.ContainsFunc(members.Members, func(m quorum.Member) bool {
		a, b := m.Addrs[0], own.Addrs[0]
		return m.ID != own.ID && a.QuorumPort == b.QuorumPort && quorum.SameHost(a.Host, b.Host)
	})
}
