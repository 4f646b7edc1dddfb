// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"

	"paddock/internal/data/tree"
	"paddock/proto"
)

// cutFrame returns the first of a sequence of whole frames, without its length.
func cutFrame(frames []byte) (frame, rest []byte) {
	end := 4 + binary.BigEndian.Uint32(frames)
	return frames[4:end], frames[end:]
}

func opOf(frame []byte) proto.OpCode { return proto.OpCode(binary.BigEndian.Uint32(frame[4:])) }

// warmFrom is the number of znodes from which a tree does not fit into a processor's cache.
const warmFrom = 50_000

// warm prefetches the znodes of the next tree.WarmMost frames, so that their lookups wait
// for memory together and not one after the other.
func (c *Client) warm(v *viewer, frames []byte) {
	paths := make([][]byte, 0, tree.WarmMost)
	for n := 0; n < tree.WarmMost && len(frames) > 0; n++ {
		var frame []byte
		if frame, frames = cutFrame(frames); len(frame) < headerLen {
			break
		}
		if path := lookup(opOf(frame)).pathIn(frame[headerLen:]); path != nil {
			paths = append(paths, path)
		}
	}
	if len(paths) > 1 && !c.srv.loading.Load() {
		if !v.open {
			defer v.close()
		}
		v.enter(c).Warm(paths)
	}
}
