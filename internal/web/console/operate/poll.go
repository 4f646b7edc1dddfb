// SPDX-License-Identifier: Apache-2.0

package operate

import (
	"context"
	"slices"
	"time"

	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/top"
	"paddock/internal/ops/probe/words"
)

// patience is how long a poll waits for requests that a frozen member may delay. With the timeout of a word and the
// page's pause, it must leave a lost quorum visible within five seconds.
const patience = 100 * time.Millisecond

// pending holds the requests that may outlast a poll. A nil channel means that none is under way.
type pending struct {
	search chan found
	probes map[string]chan words.Status // of the members that are down, by address
}

type found struct {
	roster
	survey members.Survey
	err    error
}

// poll returns the members and their vitals. While a page keeps asking, it waits long only for the members that were
// up. Otherwise one frozen member would delay the news of the next.
func (s *state) poll(ctx context.Context, last overview) (found, []top.Vitals) {
	afterPause := time.Since(last.Time) > freshMembers
	if afterPause {
		s.pending = pending{probes: map[string]chan words.Status{}}
		last.Members = nil // they may have recovered
	}
	r := last.roster
	vitals := s.askVitals(ctx, r.Addrs(), last.Members)
	next, done := s.search(ctx, afterPause && !anyDown(vitals))
	if !done {
		return found{roster: r, survey: last.survey}, vitals
	}
	if next.err == nil && !slices.Equal(next.Addrs(), r.Addrs()) {
		vitals = s.askVitals(ctx, next.Addrs(), last.Members)
	}
	return next, vitals
}

func anyDown(vitals []top.Vitals) bool {
	return slices.ContainsFunc(vitals, func(v top.Vitals) bool { return v.State == words.Down })
}

// search lists the members in the background, because a frozen one costs several timeouts.
// It reports false if it is not done yet.
func (s *state) search(ctx context.Context, wait bool) (found, bool) {
	if s.pending.search == nil {
		s.pending.search = inBackground(ctx, func(ctx context.Context) (f found) {
			f.roster, f.err = s.members(ctx)
			f.survey = s.takeSurvey(ctx, f.roster)
			return f
		})
	}
	var timeout <-chan time.Time
	if !wait {
		timeout = time.After(patience)
	}
	select {
	case f := <-s.pending.search:
		s.pending.search = nil
		return f, true
	case <-timeout:
		return found{}, false
	}
}

// askVitals returns the vitals of addrs, in any order. A member that was down stays so until it responds to a probe.
func (s *state) askVitals(ctx context.Context, addrs []string, last []member) (vitals []top.Vitals) {
	var down []words.Status
	for _, m := range last {
		if m.State == words.Down && slices.Contains(addrs, m.Addr) {
			down = append(down, m.Status)
		}
	}
	s.probe(ctx, down)
	var up top.Poller
	for i, source := range s.vitals.at(s.Ensemble, addrs) {
		j := slices.IndexFunc(down, func(d words.Status) bool { return d.Addr == addrs[i] && d.State == words.Down })
		if j < 0 {
			up = append(up, source)
		} else {
			vitals = append(vitals, top.NoVitals(down[j]))
		}
	}
	return append(vitals, up.Vitals(ctx)...)
}

// probe updates those of down whose probes finish in time.
func (s *state) probe(ctx context.Context, down []words.Status) {
	for _, d := range down {
		if s.pending.probes[d.Addr] == nil {
			s.pending.probes[d.Addr] = inBackground(ctx, func(ctx context.Context) words.Status {
				status, _ := s.Words().StatusOf(ctx, d.Addr)
				return status
			})
		}
	}
	deadline := time.Now().Add(patience)
	for i, d := range down {
		select {
		case down[i] = <-s.pending.probes[d.Addr]:
			delete(s.pending.probes, d.Addr)
		case <-time.After(max(time.Until(deadline), time.Millisecond)): // a finished probe must win
		}
	}
}

// inBackground runs f, which must bound its own time, beyond the end of ctx.
func inBackground[T any](ctx context.Context, f func(context.Context) T) chan T {
	result := make(chan T, 1)
	go func() { result <- f(context.WithoutCancel(ctx)) }()
	return result
}
