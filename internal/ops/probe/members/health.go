// SPDX-License-Identifier: Apache-2.0

package members

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
	"paddock/zk"
)

// Check finds all members from those at addrs, and returns the status of each. A row in the state "unknown" stands
// for members that it cannot find. The summary says how many voters can fail; it is "" if no server lists them.
func Check(ctx context.Context, c words.Client, addrs []string) (rows []words.Status, summary string) {
	const orConf = ", or add conf to 4lw.commands.whitelist"
	list, config, _ := find(ctx, c, addrs, askConfOrZnode) // the rows say why a server does not respond
	rows = c.Status(ctx, list.Addrs())
	if config == nil || len(config.Members) == 0 {
		advice := "pass an ensemble member that is serving clients"
		isServingMember := func(s words.Status) bool { return s.State == words.Ready && s.Mode != "standalone" }
		if slices.ContainsFunc(rows, isServingMember) {
			advice = "add conf to 4lw.commands.whitelist"
		}
		return append(rows, unknown("*", "cannot list the members: "+advice)), ""
	}
	for i, m := range list {
		if m.Addr == "" {
			rows = slices.Insert(rows, i, unknown(m.ID, "pass its client address as an argument"))
		} else if m.Host != "" && rows[i].State == words.Ready {
			// Behind NAT or on a shared host, an inferred address can lead to another server.
			// A member that runs standalone by mistake can still have its ID.
			id, _, _ := askConfOrZnode(ctx, c, m.Addr)
			if id != m.ID || rows[i].Mode == "standalone" {
				rows[i] = unknown(m.ID, "not found at "+m.Addr+": pass its client address as an argument"+orConf)
			}
		}
	}
	voters := map[int64]*words.Status{}
	for _, id := range config.Voters() {
		voters[id] = &rows[slices.IndexFunc(list, func(m Member) bool { return m.ID == fmt.Sprint(id) })]
	}
	markHiddenLeader(ctx, c, voters)
	ready := slices.DeleteFunc(config.Voters(), func(id int64) bool { return voters[id].State != words.Ready })
	spare := max(fewestFailures(config, ready, 0)-1, 0)
	return rows, fmt.Sprintf("%d of %d voters are ready; the ensemble can lose %d", len(ready), len(voters), spare)
}

func unknown(id, reason string) words.Status {
	return words.Status{Addr: "server." + id, State: "unknown", Reason: reason}
}

// askConfOrZnode is a source that needs no whitelist entry. A session ID begins with the low byte of
// its server's ID, so a server with an ID above 255 needs conf.
func askConfOrZnode(ctx context.Context, c words.Client, addr string) (string, *quorum.Config, error) {
	id, config, err := askConf(ctx, c, addr)
	if !words.Refused(err) {
		return id, config, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	client, err := zk.Connect(ctx, addr, zk.WithDialer(c.Connect), zk.WithConnectRounds(1))
	if err != nil {
		return "", nil, err
	}
	defer client.Close()
	data, _, err := client.Get(ctx, "/zookeeper/config")
	if err != nil {
		return "", nil, err
	}
	config, err = quorum.Parse(string(data))
	return fmt.Sprint(uint64(client.SessionID()) >> 56), config, err
}

// markHiddenLeader makes a leader with leaderServes=no ready. On its client port, it claims not to be serving.
func markHiddenLeader(ctx context.Context, c words.Client, voters map[int64]*words.Status) {
	candidates := maps.Clone(voters)
	maps.DeleteFunc(candidates, func(_ int64, s *words.Status) bool { return s.Mode == "follower" })
	for id, s := range candidates {
		if s.State != words.NotReady || s.Mode != "" {
			continue
		}
		text, _ := c.Ask(ctx, s.Addr, "lnge") // every whitelist allows it
		f := words.Pairs(text, "\n", ": ")
		saysSo := f["Server"] == fmt.Sprint(id) && f["Reason"] == string(diag.LeaderOnly) && f["Second ensemble"] == ""
		// Apache ZooKeeper gives no reason, but it must lead if all other voters follow.
		mustLead := text == "" && len(candidates) == 1 && len(voters) > 1
		if saysSo || mustLead {
			s.State, s.Mode, s.Reason = words.Ready, "leader", ""
		}
	}
}

// fewestFailures returns how many of the voters in up must fail to lose the quorum, or len(up) if they cannot.
// Only up[first:] may fail, so that the recursion tries each subset once.
func fewestFailures(config *quorum.Config, up []int64, first int) int {
	if !config.Quorum(func(id int64) bool { return slices.Contains(up, id) }) {
		return 0
	}
	fewest := len(up)
	for i := first; i < len(up); i++ {
		fewest = min(fewest, 1+fewestFailures(config, slices.Concat(up[:i], up[i+1:]), i))
	}
	return fewest
}
