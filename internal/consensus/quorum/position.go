// SPDX-License-Identifier: Apache-2.0

package quorum

// Position is how far a server's data has come: its current epoch, and its last logged zxid.
type Position struct{ Epoch, Zxid int64 }

// After reports whether p would win an election against other.
func (p Position) After(other Position) bool {
	if p.Epoch != other.Epoch {
		return p.Epoch > other.Epoch
	}
	return p.Zxid > other.Zxid
}

// Canvass is how a server hears the other voters before it votes or leads, if a quorum alone could pass over
// an acknowledged write. ask returns a voter's data, which is zero if it has none that counts. The server must
// wait for the silent voters, and then back only data that is as good as best.
func Canvass(self int64, voters []int64, ask func(sid int64) (data Position, heard bool)) (silent []int64, best Position) {
	for _, sid := range voters {
		if sid == self {
			continue
		}
		data, heard := ask(sid)
		switch {
		case !heard:
			silent = append(silent, sid)
		case data.After(best):
			best = data
		}
	}
	return silent, best
}
