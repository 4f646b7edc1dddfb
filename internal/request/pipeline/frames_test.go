// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

// withLengths is what a client sends.
func withLengths(frames ...[]byte) (b []byte) {
	for _, f := range frames {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(f))), f...)
	}
	return b
}

func TestFirstPath(t *testing.T) {
	with := func(op proto.OpCode, n int32, rest string) []byte {
		b := jute.Marshal(&proto.RequestHeader{Xid: 1, Type: op})
		return append(binary.BigEndian.AppendUint32(b, uint32(n)), rest...)
	}
	for _, c := range []struct {
		frame []byte
		want  string
		ok    bool
	}{
		{frameOf(1, proto.OpGetData, &proto.PathWatch{Path: "/a/b"}), "/a/b", true},
		{frameOf(1, proto.OpExists, &proto.PathWatch{Path: "/a"}), "/a", true},
		{frameOf(1, proto.OpSetData, &proto.SetData{Path: "/a", Data: []byte("data")}), "/a", true},
		{frameOf(1, proto.OpCreate, &proto.Create{Path: "/new"}), "/new", true},
		{with(proto.OpGetData, 4, "/a/b"), "/a/b", true},
		{with(proto.OpGetData, 5, "/a/b"), "", false},
		{with(proto.OpGetData, 0, "/a/b"), "", false},
		{with(proto.OpGetData, -1, "/a/b"), "", false},
		{with(proto.OpGetData, 0, "")[:11], "", false},
	} {
		if got := firstPath(c.frame[headerLen:]); string(got) != c.want || got != nil != c.ok {
			t.Errorf("%x: %q", c.frame, got)
		}
	}
}

// Frames that come together are warmed in a large tree. The replies are those of single
// frames, and no view stays open.
func TestWarm(t *testing.T) {
	p, _, c, paths := benchPipeline(t, warmFrom+1000)
	var frames [][]byte
	for i := range 40 {
		frames = append(frames, frameOf(int32(i), proto.OpGetData, &proto.PathWatch{Path: paths[i*17]}))
	}
	serve := func(together int) (sent []byte) {
		for some := range slices.Chunk(frames, together) {
			p.NewReader(nil).Serve(c, withLengths(some...))
		}
		(&idleLink{c: c, keep: &sent}).Flush()
		return sent
	}
	if cold, warm := serve(1), serve(len(frames)); len(cold) == 0 || !bytes.Equal(cold, warm) {
		t.Errorf("%d bytes of replies to single frames, %d to all together", len(cold), len(warm))
	}
	p.NewReader(nil).Serve(c, withLengths(frames[0], frames[1], []byte("short")))
	if !c.Gone() {
		t.Error("a frame without a header is accepted")
	}
	p.tree.Write(nil).Close()
}
