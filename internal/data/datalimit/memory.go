// SPDX-License-Identifier: Apache-2.0

package datalimit

// This file derives the limits from the memory that the process may use. 0 bytes of memory are an unknown amount.

// Automatic is the value of memory.dataLimit that follows the memory.
const Automatic = -1

const (
	warnAt      = 80 // percent of the limit
	inheritedAt = 95 // percent of the limit that a tree above the default takes

	leastClientReserve = 64 << 20 // what sessions and connections may take beyond a small limit, if the memory has it
	unbounded          = 1 << 55
)

// Default returns the automatic limit. The reserve is for the program, connections, requests, answers, garbage and
// the buffers between members, and for the shares of other kinds beside a full tree.
func Default(memory int64) int64 { return max(memory-memory/4-24<<20, memory/8) }

// Ceiling returns the most data with which a calm server stays alive.
func Ceiling(memory int64) int64 { return max(memory-memory/8-16<<20, memory/4) }

// Warning returns the use from which memory is short under a limit.
func Warning(limit int64) int64 { return limit * warnAt / 100 }

// Buffer returns the size of each buffer of transactions in a member. The reserve of Default must hold them.
func Buffer(memory int64) int64 {
	const least, most = 4 << 20, 64 << 20
	if memory == 0 {
		return most
	}
	return min(max(memory/16, least), most)
}

// A Policy is the limit in force. The zero value refuses nothing.
//
// These are its thresholds, from the lowest. The figures are MiB, for the automatic limit in 1 GiB of memory.
//
//	558  15/16 of WarnFrom    below it, a shortage ends: ended
//	595  WarnFrom             a shortage begins, and each holder's growth is counted from here: Short
//	670  refuseAt of Limit    a subtree may grow only by as much as it leaves free: treeRoom
//	744  Limit                the tree may not grow, except as in the next two rows: Write
//	789  regainUpTo of Limit  a subtree may return to an earlier size
//	791  Limit and 1/16       ephemeral znodes may grow, so that locks work: ephemeralShare
//	792  refuseAt of ceiling  the same rule as for subtrees starts for watches and sessions: watchRoom, clientRoom
//	880  ceiling              new watches and sessions are refused; clients whose watches grew may be shed: Sheds
//	908  danger               also refused are fired watches that are set again, and connections: Watch, Connect
//
// The rows up to 791 apply to the tree alone, except the first two. The others apply to the total of all kinds.
// The tree is also held below danger on the fullest member. Watches and clients keep a share of Limit at any total:
// watchShare, clientShare.
//
// If memory.dataLimit is set, the bound for watches is near Limit instead of the ceiling (watchBound), and that for
// sessions is a quarter above it (clientRoom).
type Policy struct {
	Limit    int64 // 0 is off
	WarnFrom int64 // the use at which a shortage begins; 0 is never

	watchLimit int64 // memory.dataLimit if it is set, or else the ceiling
	ceiling    int64 // the use up to which anything may grow
	danger     int64 // a little more, for those that do not grow
}

// Settings are what a Policy follows from, in bytes.
type Settings struct {
	Limit     int64 // memory.dataLimit
	Memory    int64 // at which the server would be killed
	Planned   int64 // a memory that moves only the warning, such as -Xmx; 0 is none
	Inherited int64 // see Growth.Inherited
}

// New returns the policy for the settings.
func New(s Settings) Policy {
	p := Policy{Limit: s.Limit, watchLimit: s.Limit, ceiling: unbounded}
	if s.Limit == Automatic {
		p.Limit, p.watchLimit = automatic(s), Ceiling(s.Memory)
	}
	if s.Memory > 0 {
		p.ceiling = max(p.Limit, Ceiling(s.Memory))
	}
	p.danger = p.ceiling + p.ceiling/32
	p.WarnFrom = Warning(p.Limit)
	planned := Warning(Default(s.Planned))
	comesFirst := planned > 0 && (p.WarnFrom == 0 || planned < p.WarnFrom)
	if s.Limit == Automatic && comesFirst {
		p.WarnFrom = planned
	}
	return p
}

// automatic returns the default limit. A tree above it has not grown under that limit: it comes from an earlier
// version, a larger leader or a larger container. The limit then rises, so that its applications can still create a
// znode before they delete one. It rises at most halfway to the ceiling, since a leak gains a little at each restart.
func automatic(s Settings) int64 {
	limit := Default(s.Memory)
	if s.Inherited <= limit {
		return limit
	}
	return min(s.Inherited*100/inheritedAt, (limit+Ceiling(s.Memory))/2)
}

// Short reports whether the use begins a shortage, and deserves a warning.
func (p Policy) Short(u Use) bool { return p.WarnFrom > 0 && u.Fullest() >= p.WarnFrom }

// ended reports whether the use ends a shortage. That takes more than a few deletes: a leak would take their memory,
// and a new shortage would not know who had freed it.
func (p Policy) ended(u Use) bool {
	return p.WarnFrom == 0 || u.Fullest() < p.WarnFrom-p.WarnFrom/16
}

// unplanned returns the policy without Settings.Planned.
func (p Policy) unplanned() Policy {
	p.WarnFrom = Warning(p.Limit)
	return p
}

// NearLimit is like Short, but ignores the planned memory and other members.
func (p Policy) NearLimit(u Use) bool { return p.Reached(u.Total(), warnAt) }

// Reached reports whether bytes are at least that percentage of the limit.
func (p Policy) Reached(bytes int64, percent int64) bool {
	return p.Limit > 0 && bytes*100 >= p.Limit*percent
}
