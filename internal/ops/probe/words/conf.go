// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"strings"

	"paddock/internal/consensus/quorum"
)

// Conf is the response to conf.
type Conf struct {
	ServerID       string
	IsMember       bool           // of an ensemble
	Membership     *quorum.Config // nil for a standalone server, and for ZooKeeper 3.4
	MaxClientCnxns int
	Subtrees       []string // the value of acl.subtrees that the server enforces; empty for Apache ZooKeeper
}

// Conf sends conf. If only the membership is malformed, it returns the other fields with the error.
func (c Client) Conf(ctx context.Context, addr string) (Conf, error) {
	text, err := c.Ask(ctx, addr, "conf")
	if err != nil {
		return Conf{}, err
	}
	settings, members, _ := strings.Cut(text, "membership: \n")
	f := Pairs(settings, "\n", "=")
	conf := Conf{
		ServerID:       f["serverId"],
		IsMember:       members != "" || f["quorumPort"] != "",
		MaxClientCnxns: int(Number(f["maxClientCnxns"])),
		Subtrees:       quorum.SplitList(f["acl.subtrees"]),
	}
	if members != "" {
		conf.Membership, err = quorum.Parse(members)
	}
	return conf, err
}

// Subtrees returns Conf.Subtrees.
func (c Client) Subtrees(ctx context.Context, addr string) (patterns []string, err error) {
	conf, err := c.Conf(ctx, addr)
	return conf.Subtrees, err
}
