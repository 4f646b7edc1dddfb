// SPDX-License-Identifier: Apache-2.0

package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Reasons to refuse a reconfig. Each maps to an error code for the client.
var (
	ErrReconfigPending = errors.New("another reconfig is not committed yet")           // RECONFIGINPROGRESS
	ErrOtherVersion    = errors.New("the configuration version does not match")        // BADVERSION
	ErrBadMembers      = errors.New("the new membership is not valid")                 // BADARGUMENTS
	ErrBadID           = errors.New("a server id is not a number")                     // MARSHALLINGERROR
	ErrNoQuorum        = errors.New("no quorum of the new membership is synchronised") // NEWCONFIGNOQUORUM
)

// Ask is a client's reconfig request (docs/protocol/membership.md#reconfig).
type Ask struct {
	From    int64  // version it starts from; -1: any
	Full    bool   // Members is the whole new membership; Joining and Leaving are ignored
	Members string // server, group and weight lines, separated by commas or newlines
	Joining string // server lines, separated by commas
	Leaving string // server ids, separated by commas
}

// Next returns the membership that results from a reconfig, checked in the order of
// docs/protocol/membership.md#reconfig. The caller sets its version with WithVersion. seen is
// the last proposed membership. minVoters is 2, or 1 with standaloneEnabled=false. synced
// reports whether a server is the leader, or connected to it and synchronised.
func Next(committed, seen *Config, ask Ask, minVoters int, synced func(id int64) bool) (*Config, error) {
	if seen == nil {
		seen = committed
	}
	if seen.Version != committed.Version {
		return nil, ErrReconfigPending
	}
	if ask.From != -1 && ask.From != seen.Version {
		return nil, fmt.Errorf("%w: %x, not %x", ErrOtherVersion, seen.Version, ask.From)
	}
	var next *Config
	var err error
	if ask.Full {
		next, err = ParseMembers(ask.Members)
	} else {
		next, err = seen.Incremental(SplitList(ask.Joining), SplitList(ask.Leaving))
	}
	if err != nil {
		return nil, err
	}
	if n := len(next.Voters()); n < minVoters {
		return nil, fmt.Errorf("%w: the new configuration has %d participants, but needs at least %d",
			ErrBadMembers, n, minVoters)
	}
	if !next.Quorum(synced) {
		return nil, ErrNoQuorum
	}
	return next, nil
}

// ParseMembers parses the full membership of a reconfig, whose lines are separated by commas
// or newlines. Errors wrap ErrBadMembers.
func ParseMembers(list string) (*Config, error) {
	c, err := Parse(strings.ReplaceAll(list, ",", "\n"))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadMembers, err)
	}
	c.Version = 0
	return c, nil
}

// Incremental returns c without the leaving servers and with the joining ones. A joining
// server replaces a member with its id. An unknown leaving id is ignored. Errors wrap
// ErrBadMembers or ErrBadID.
func (c *Config) Incremental(joining, leaving []string) (*Config, error) {
	if c.Groups != nil {
		return nil, fmt.Errorf("%w: with groups a reconfig must list all members", ErrBadMembers)
	}
	members := map[int64]Member{}
	for _, m := range c.Members {
		members[m.ID] = m
	}
	for _, text := range leaving {
		id, err := parseID(text)
		if err != nil {
			return nil, err
		}
		delete(members, id)
	}
	for _, text := range joining {
		m, err := parseJoiner(text)
		if err != nil {
			return nil, err
		}
		delete(members, m.ID)
		for _, id := range slices.Sorted(maps.Keys(members)) {
			if shared := sharedAddress(m, members[id]); shared != "" {
				return nil, fmt.Errorf("%w: server %d and server %d share the address %s", ErrBadMembers, m.ID, id, shared)
			}
		}
		members[m.ID] = m
	}
	next := &Config{Members: slices.SortedFunc(maps.Values(members), func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })}
	if n := len(next.String()); n > TextMax {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrBadMembers, n, TextMax)
	}
	return next, nil
}

// parseJoiner parses server.N=value, ignoring the word before the dot. The value must have a
// client port.
func parseJoiner(text string) (Member, error) {
	key, value, ok := strings.Cut(text, "=")
	if !ok || strings.Contains(value, "=") {
		return Member{}, fmt.Errorf("%w: %q is not server.N=address", ErrBadMembers, brief(text))
	}
	id, err := parseID(key[strings.LastIndexByte(key, '.')+1:])
	if err != nil {
		return Member{}, err
	}
	m, err := ParseServer(id, strings.TrimSpace(value), true)
	if err != nil {
		return m, fmt.Errorf("%w: server %d: %w", ErrBadMembers, id, err)
	}
	if m.Client == nil && m.Secure == nil {
		return m, fmt.Errorf("%w: server %d names no client port", ErrBadMembers, id)
	}
	return m, nil
}

func parseID(text string) (int64, error) {
	id, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%w: %q", ErrBadID, brief(text))
	case id < 0:
		return 0, fmt.Errorf("%w: the id %d is negative", ErrBadMembers, id)
	}
	return id, nil
}

// SplitList splits at commas, trims blanks and drops empty parts.
func SplitList(text string) []string {
	var out []string
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			out = append(out, part)
		}
	}
	return out
}

// sharedAddress returns a host and port that both servers claim, or "". Wildcard and loopback
// addresses do not count.
func sharedAddress(a, b Member) string {
	theirs := b.ports()
	for _, p := range a.ports() {
		if slices.Contains(theirs, p) {
			return p.String()
		}
	}
	return ""
}

// ports returns the server's network addresses, with normalised hosts.
func (m Member) ports() []HostPort {
	var out []HostPort
	add := func(host string, port int) {
		if reachOf(host) == Network {
			out = append(out, HostPort{strings.ToLower(hostText(host)), port})
		}
	}
	for _, a := range m.Addrs {
		add(a.Host, a.QuorumPort)
		add(a.Host, a.ElectionPort)
	}
	for _, p := range []*HostPort{m.Client, m.Secure} {
		if p != nil {
			add(p.Host, p.Port)
		}
	}
	return out
}
