// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/proto"
)

// One allocation for each read costs a tenth of the throughput. A call of a function value is
// enough to cause it, because its arguments escape.
func TestReadsDoNotAllocate(t *testing.T) {
	const burst = 64
	p, _, c, paths := benchPipeline(t, 1)
	reader := p.NewReader(nil)
	for _, op := range []proto.OpCode{proto.OpExists, proto.OpGetData, proto.OpGetChildren} {
		var frames []byte
		for range burst {
			frames = append(frames, withLengths(frameOf(1, op, &proto.PathWatch{Path: paths[0]}))...)
		}
		n := testing.AllocsPerRun(100, func() {
			reader.Serve(c, frames)
			c.link.Flush()
		})
		if n >= burst/4 { // not 0: the race detector empties the pool of buffers at random
			t.Errorf("%d requests %v allocate %v times", burst, op, n)
		}
	}
}
