// SPDX-License-Identifier: Apache-2.0

package members

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
	"paddock/zk"
)

// A report is what a server says about itself. Any part may be missing.
type report struct {
	id                  string
	config              *quorum.Config
	serving, standalone bool
	confErr, sessionErr error
}

// askAll adds the missing reports of addrs.
func (s *search) askAll(ctx context.Context, addrs []string) {
	addrs = slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool {
		_, asked := s.reports[addr]
		return asked
	})
	reports := make([]report, len(addrs))
	words.InParallel(len(addrs), func(i int) { reports[i] = s.ask(ctx, addrs[i]) })
	for i, addr := range addrs {
		s.reports[addr] = reports[i]
	}
}

func (s *search) ask(ctx context.Context, addr string) report {
	text, err := s.Ask(ctx, addr, "conf")
	settings, lines, _ := strings.Cut(text, "membership: \n")
	if config := parseMembership(lines); config != nil {
		return report{id: words.Pairs(settings, "\n", "=")["serverId"], config: config, serving: true}
	}
	r := report{confErr: err}
	if err != nil && err != words.ErrNotServing && !words.Refused(err) {
		return r
	}
	srvr, err := s.Srvr(ctx, addr)
	r.serving, r.standalone = err == nil, srvr.Mode == "standalone"
	switch {
	case err == words.ErrNotServing: // it has no leader, or it leads with leaderServes=no
		r.id, r.config = lineageFields(ctx, s.Client, addr)["Server"], s.readDiag(ctx, addr)
	case r.serving && !r.standalone:
		if s.useSession {
			r.id, r.config, r.sessionErr = s.readConfigZnode(ctx, addr)
		}
		if srvr.Paddock {
			fields := lineageFields(ctx, s.Client, addr)
			r.id = cmp.Or(fields["Server"], r.id)
		}
	}
	return r
}

// lineageFields returns the response to lnge, which every whitelist allows. It is empty for Apache ZooKeeper.
func lineageFields(ctx context.Context, c words.Client, addr string) map[string]string {
	text, _ := c.Ask(ctx, addr, "lnge")
	return words.Pairs(text, "\n", ": ")
}

// readDiag returns the membership of a paddock server that has diag enabled, or nil.
func (s *search) readDiag(ctx context.Context, addr string) *quorum.Config {
	text, _ := s.Ask(ctx, addr, "diag")
	var d diag.Diagnostics
	if json.Unmarshal([]byte(text), &d) != nil {
		return nil
	}
	return parseMembership(d.Members)
}

// readConfigZnode returns the membership, and the id of the server. A session id begins with that id's low byte.
func (s *search) readConfigZnode(ctx context.Context, addr string) (id string, config *quorum.Config, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	c, err := zk.Connect(ctx, addr, zk.WithDialer(s.Connect), zk.WithReadOnly(), zk.WithConnectRounds(1))
	if err != nil {
		return "", nil, err
	}
	defer c.Close()
	session := uint64(c.SessionID())
	data, _, err := c.Get(ctx, "/zookeeper/config")
	if err != nil {
		return "", nil, err
	}
	config = parseMembership(string(data))
	if config == nil {
		return "", nil, errors.New("it has no server list")
	}
	for _, m := range config.Members {
		if byte(m.ID) == byte(session>>56) {
			id = strconv.FormatInt(m.ID, 10)
		}
	}
	return id, config, nil
}

// parseMembership returns nil unless text is a membership with members.
func parseMembership(text string) *quorum.Config {
	config, err := quorum.Parse(text)
	if err != nil || len(config.Members) == 0 {
		return nil
	}
	return config
}
