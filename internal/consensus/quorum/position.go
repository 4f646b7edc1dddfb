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
