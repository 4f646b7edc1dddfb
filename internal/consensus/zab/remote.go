// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"maps"

	"paddock/internal/consensus/descent"
	"paddock/internal/consensus/fixedlist"
)

// remote is all that a peer remembers about one other server, across elections and links.
type remote struct {
	voted      bool // an election message has come from it
	plain      bool // its last election message had no Extra, so it is Apache ZooKeeper
	observer   bool // the server list in its last election message makes it an observer
	keeper     keeperSupport
	failedSync failedSync

	liveness peerLiveness
	descent  descent.Server
	digest   remoteDigest
	managed  remoteManaged
	list     fixedlist.Remote

	// asksForVotes says that it is plain, is still connected, and has this server as a voter.
	// It sends its own vote until it has a leader, and gets this server's vote as the answer.
	asksForVotes bool
}

// maxRemotes bounds the records. Servers that are no members choose their own ids.
const maxRemotes = 1000

// remote returns the record of another server, and creates it if there is none.
func (p *Peer) remote(sid int64) *remote {
	r := p.remotes[sid]
	if r != nil {
		return r
	}
	if len(p.remotes) >= maxRemotes {
		maps.DeleteFunc(p.remotes, func(id int64, _ *remote) bool { return !p.election.isVoter(id) })
	}
	r = new(remote)
	p.remotes[sid] = r
	return r
}
