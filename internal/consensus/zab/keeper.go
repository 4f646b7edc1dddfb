// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"slices"

	"paddock/proto"
)

// A learner forwards the writes of ClickHouse Keeper as they are, and any voter may be the next
// leader. So servers offer those operations only while every voter has Options.Keeper
// (docs/protocol/keeper.md#ensembles). A voter says so wherever it says Options.Quick. The leader
// decides, and tells its learners with UPTODATE and in each beat.

// keeperScheme marks the UPTODATE of a server that offers them. Other learners ignore it.
const keeperScheme = "paddock-keeper"

// keeperSupport says whether another server has Options.Keeper, by its own word or by a leader's.
type keeperSupport uint8

const (
	keeperUnknown keeperSupport = iota
	keeperOff
	keeperOn
)

// saysKeeper records whether a server has Options.Keeper.
func (p *Peer) saysKeeper(sid int64, on bool) {
	support := keeperOff
	if on {
		support = keeperOn
	}
	p.remote(sid).keeper = support
}

// assumeKeeper takes a yes for the voters that this server has not heard since its start, on the
// word of a server that offers the operations. So a restart forgets no voter that is down.
func (p *Peer) assumeKeeper() {
	for _, id := range p.committedConfig.Voters() {
		if r := p.remote(id); r.keeper == keeperUnknown {
			r.keeper = keeperOn
		}
	}
}

// decideKeeper makes a leader's decision. A voter that is down counts as it was.
func (p *Peer) decideKeeper() {
	why, voters := "", p.election.voters
	if i := slices.IndexFunc(voters, func(id int64) bool { return id != p.sid && p.remote(id).keeper != keeperOn }); i >= 0 {
		why = fmt.Sprintf("server %d lacks keeper.features, or has not reported its features yet", voters[i])
	}
	p.offerKeeper(why)
}

// followKeeper takes the leader's decision. A learner remembers a yes for each voter, in case it
// becomes the leader while one of them is down.
func (p *Peer) followKeeper(offered bool) {
	if !offered {
		p.offerKeeper("the leader has not confirmed that keeper.features is enabled on every voter")
		return
	}
	for _, id := range p.committedConfig.Voters() {
		p.saysKeeper(id, true)
	}
	p.offerKeeper("")
}

func (p *Peer) offerKeeper(lacking string) {
	offered := lacking == ""
	if !p.opt.Keeper || offered == p.detector.Lease.Keeper && lacking == p.keeperLacking {
		return
	}
	p.detector.Lease.Keeper = offered
	p.keeperLacking = lacking
	if offered {
		p.logLine(false, "Keeper's operations are offered")
	} else {
		p.logLine(true, "Keeper's operations are not offered", "because", lacking)
	}
}

// upToDatePacket returns this server's UPTODATE.
func (p *Peer) upToDatePacket() Packet {
	k := packet(proto.PacketUpToDate, -1)
	if p.detector.Lease.Keeper {
		k.Auth = []proto.ClientInfo{{Scheme: keeperScheme}}
	}
	return k
}

func offersKeeper(upToDate *Packet) bool {
	return len(upToDate.Auth) > 0 && upToDate.Auth[0].Scheme == keeperScheme
}
