// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"errors"
	"fmt"
	"net/url"
	"slices"

	"paddock/internal/consensus/quorum"
)

// leader names the server that this one learns from, as Apache's server does: for an observer
// that may be an observer master.
func (a *Admin) leader(url.Values) (Object, error) {
	h := a.health()
	if !h.Serving {
		return nil, errors.New("server is not initialized")
	}
	id, host := h.Leader, ""
	if h.Mode == "observer" {
		id = h.Master
	}
	if m, ok := h.Membership.Member(id); ok {
		host = m.Addrs[0].Host
	}
	return Object{{"is_leader", h.Mode == "leader"}, {"leader_id", id}, {"leader_ip", host}}, nil
}

func (a *Admin) observers(url.Values) (Object, error) {
	var list []Object
	if a.src.Peer != nil {
		for _, o := range a.src.Peer.Observers() {
			list = append(list, Object{
				{"remote_socket_address", javaAddress(o.Peer)},
				{"sid", o.Sid},
				{"established", o.Since.UnixMilli()},
				{"queued_packets", o.Queued},
				{"queued_packets_size", o.QueuedBytes},
				{"packets_received", o.Received},
				{"packets_sent", o.Sent},
				{"requests", o.Requests},
				{"last_zxid", o.LastZxid},
			})
		}
	}
	return Object{{"synced_observers", len(list)}, {"observers", list}}, nil
}

func (a *Admin) votingView(url.Values) (Object, error) {
	var voters Object
	if h := a.health(); h.Serving {
		for _, id := range h.Membership.Voters() {
			m, _ := h.Membership.Member(id)
			links, ballots := addresses(m)
			voters = append(voters, Field{fmt.Sprint(id), Object{{"server_addresses", links}, {"election_addresses", ballots},
				{"client_address", clientAddress(m, "")}, {"learner_type", "participant"}}})
		}
	}
	return Object{{"current_config", voters}}, nil
}

func (a *Admin) zabState(url.Values) (Object, error) {
	h := a.health()
	if !h.Serving {
		return Object{{"voting", false}, {"zabstate", ""}}, nil
	}
	v := a.src.Pipeline.Tree().View(0)
	zxid := v.Zxid()
	v.Close()
	zxid = a.shownZxid(zxid)
	links, ballots := addresses(h.Own)
	return Object{
		{"myid", h.Sid},
		{"is_leader", h.Mode == "leader"},
		{"quorum_address", addressFields(links)},
		{"election_address", addressFields(ballots)},
		{"client_address", clientAddress(h.Own, nil)},
		{"voting", h.Membership.IsVoter(h.Sid) && h.Membership.Weight(h.Sid) > 0},
		{"last_zxid", zxid.String()},
		{"zab_epoch", zxid.Epoch()},
		{"zab_counter", zxid.Counter()},
		{"zabstate", "broadcast"}, // a server serves in no other stage
	}, nil
}

// addresses returns the addresses of a member's quorum port and election port.
func addresses(m quorum.Member) (links, ballots []quorum.HostPort) {
	for _, a := range m.Addrs {
		links = append(links, quorum.HostPort{Host: a.Host, Port: a.QuorumPort})
		ballots = append(ballots, quorum.HostPort{Host: a.Host, Port: a.ElectionPort})
	}
	return links, ballots
}

func clientAddress(m quorum.Member, none any) any {
	if m.Client == nil {
		return none
	}
	return m.Client.String()
}

// addressFields describes the addresses of one port. They are the server's own, so all count
// as reachable. A server that was removed from the ensemble has none.
func addressFields(all []quorum.HostPort) Object {
	var wildcards, hosts []string
	var ports []int
	var first any
	for i, a := range all {
		if i == 0 {
			first = a
		}
		wildcards, hosts, ports = append(wildcards, fmt.Sprint("0.0.0.0:", a.Port)), append(hosts, a.Host), append(ports, a.Port)
	}
	return Object{
		{"empty", len(all) == 0}, {"all_addresses", all}, {"wildcard_addresses", slices.Compact(wildcards)},
		{"all_ports", slices.Compact(ports)}, {"all_host_strings", slices.Compact(hosts)}, {"reachable_address", first},
		{"all_reachable_addresses", all}, {"all_reachable_addresses_or_all", all}, {"reachable_or_one", first}, {"one", first},
	}
}
