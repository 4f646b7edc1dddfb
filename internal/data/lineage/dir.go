// SPDX-License-Identifier: Apache-2.0

package lineage

import (
	"encoding/json"
	"fmt"

	"paddock/proto"
)

// Encode returns the text of the note.
func (l Lineage) Encode() []byte {
	text, _ := json.Marshal(l) // these types cannot fail
	return append(text, '\n')
}

// Decode reads the text of a note.
func Decode(text []byte) (l Lineage, err error) {
	err = json.Unmarshal(text, &l)
	return l, err
}

// Dir is what a data directory holds. Other servers and operators change a directory without
// regard for its note, so the note counts only where the rest agrees with it.
type Dir struct {
	Note    *Lineage // nil without one
	Current int64    // currentEpoch; -1 without that file
	Marked  bool     // no server without lineages has written currentEpoch since the note
	Named   string   // the settled id in acceptedEpoch, if Marked. A copy of version-2/* has it, but not the note.

	Last   proto.Zxid
	Digest uint64 // of the tree at Last
	// Eldest names the oldest znode below the root by its zxid and time; "" if clients have made
	// none. Copies of one server's data share it, even if they were taken at different times.
	Eldest string
}

// Name returns what belongs in Dir.Named.
func (l Lineage) Name() string {
	if !l.Settled || l.AloneFrom != nil {
		return ""
	}
	return l.ID
}

// Exact returns the origin of a tree that only an equal tree may take the place of.
func Exact(kind Kind, z proto.Zxid, digest uint64) Origin {
	return Origin{Kind: kind, Key: fmt.Sprintf("%x-%x", int64(z), digest), Zxid: z}
}

// Lineage returns the lineage of the data, for a member that starts on it.
func (d Dir) Lineage() Lineage {
	var note Lineage
	if d.Note != nil {
		note = *d.Note
	}
	if d.Named != "" && d.Named != note.ID {
		note = Lineage{ID: d.Named, Settled: true, Served: true, Origin: Origin{Kind: Inherited}}
	}
	epoch := int64(max(d.Last, 0).Epoch())
	switch from := note.AloneFrom; {
	case d.Last <= 0 && (d.Current <= 0 || !d.Marked && note.ID == ""):
		return Lineage{}
	case (d.Marked || d.Current < 0) && from != nil && *from != d.Last && (note.Served || note.ID != ""):
		return Lineage{Origin: Exact(Alone, d.Last, d.Digest)}
	case note.Seed() && note.Origin.Zxid == d.Last && d.Current <= epoch:
		// A server creates currentEpoch at its start. It has joined no leader if the number is still that.
		return Lineage{Origin: note.Origin}
	case d.Current <= 0 && epoch == 0 && !(d.Marked && note.ID != ""):
		return d.brought(Single)
	case d.Marked && note.Seed() && note.ID == "", d.Current < 0 && !note.Served:
		return d.brought(Copied)
	case d.Marked && (d.Note != nil || d.Named != ""):
		note.AloneFrom = nil
		return note
	}
	return note.Unsettled()
}

// brought returns the lineage of data that came from no leader.
func (d Dir) brought(kind Kind) Lineage {
	switch {
	case d.Eldest != "":
		return Lineage{Origin: Origin{Kind: kind, Key: d.Eldest, Zxid: d.Last}}
	case kind == Single:
		return Lineage{}
	}
	return Lineage{Origin: Exact(kind, d.Last, d.Digest)}
}
