// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"paddock/internal/security/acl"
	"paddock/proto"
)

// Writers remembers the clients that a leader has described to the members, for their client logs
// (docs/protocol/quorum.md#writers). The zero value is empty. It is not safe for concurrent use.
type Writers struct {
	sums  map[int64]uint64 // by session: a hash of its server and its identities
	since time.Duration
}

// maxWriters limits Writers to about 5 MiB. Closed sessions count too, because a leader never learns that a local
// session has closed.
const maxWriters = 1 << 17

var writerSeed = maphash.MakeSeed()

// Due reports whether a write needs a description, and marks its session as described. via is the client's server.
// All sessions are described again each hour, since they may outlive the rotated files.
func (w *Writers) Due(session, via int64, ids []acl.ID, now time.Duration) bool {
	if w.sums == nil || now-w.since >= time.Hour || len(w.sums) > maxWriters {
		*w = Writers{map[int64]uint64{}, now}
	}
	sum := uint64(via)
	for _, id := range ids {
		sum = 31*sum + maphash.Comparable(writerSeed, id)
	}
	if old, ok := w.sums[session]; ok && old == sum {
		return false
	}
	w.sums[session] = sum
	return true
}

// descriptionMax fits every learner: Apache's and paddock's accept 1,024 bytes whatever their jute.maxbuffer.
const descriptionMax = 960

// Describe returns a client's IP address, a space and its users, or "" if it has no address.
// names is the result of PublicNames.
func Describe(names []proto.ClientInfo) string {
	i := slices.IndexFunc(names, func(id proto.ClientInfo) bool { return id.Scheme == acl.IP })
	if i < 0 {
		return ""
	}
	text := names[i].User + " " + withSchemes(names)
	if len(text) > descriptionMax {
		text = strings.ToValidUTF8(text[:descriptionMax-len("...")], "") + "..."
	}
	return text
}
