// SPDX-License-Identifier: Apache-2.0

package datalimit

// This file derives the limits from the memory that the process may use. 0 bytes of memory are an unknown amount.

// Automatic is the value of memory.dataLimit that follows the memory.
const Automatic = -1

// Default returns the automatic limit. The reserve is for the program, requests, answers, garbage and
// the buffers between members, and for the shares of watches and sessions beside a full tree.
func Default(memory int64) int64 { return max(memory-memory/4-24<<20, memory/8) }

// Ceiling returns the most data with which a calm server stays alive.
func Ceiling(memory int64) int64 { return max(memory-memory/8-16<<20, memory/4) }

// Buffer returns the size of each buffer of transactions in a member. The reserve of Default must hold them.
func Buffer(memory int64) int64 {
	const least, most = 4 << 20, 64 << 20
	if memory == 0 {
		return most
	}
	return min(max(memory/16, least), most)
}

// Next returns the policy that follows p. setting is memory.dataLimit.
//
// A tree above the automatic limit has not grown under that limit: it comes from an earlier version, a larger
// leader or a larger container. The limit then rises as far as the memory allows, until only the largest top znode
// is refused. Otherwise an upgrade would stop the locks of all applications. The limit sinks again with the tree.
func (p Policy) Next(setting, memory int64, u Use) Policy {
	automatic := func(inherited int64) int64 {
		return max(Default(memory), min(inherited*100/largeUpTo, Ceiling(memory)))
	}
	next := Policy{Limit: setting, restoreUpTo: setting, inherited: min(p.inherited, u.Tree+u.Sessions)}
	if u.Tree > automatic(p.inherited) {
		next.inherited = u.Tree + u.Sessions
	}
	if setting == Automatic {
		next.Limit = automatic(next.inherited)
		next.restoreUpTo = Ceiling(memory)
	}
	next.WarnFrom = Warning(next.Limit)
	if next.Limit > 0 && memory > 0 {
		most := max(next.Limit, Ceiling(memory))
		next.shedAbove = most + most/32 // so that no single create disconnects a client that was just admitted
	}
	return next
}

// Warning returns the use from which memory is short under a limit.
func Warning(limit int64) int64 { return limit * warnAt / 100 }

// Planned returns p with the warning of a server that has only the planned memory, if that comes earlier.
func (p Policy) Planned(memory int64) Policy {
	warnFrom := Warning(Default(memory))
	if warnFrom > 0 && (p.WarnFrom == 0 || warnFrom < p.WarnFrom) {
		p.WarnFrom = warnFrom
	}
	return p
}
