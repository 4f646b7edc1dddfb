// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"unsafe"

	"paddock/internal/request/prepare"
	"paddock/jute"
	"paddock/proto"
)

// headerLen is the size of a RequestHeader.
const headerLen = 8

// cutFrame splits off the first of a sequence of complete frames, and strips its length prefix.
func cutFrame(frames []byte) (frame, rest []byte) {
	end := 4 + binary.BigEndian.Uint32(frames)
	return frames[4:end], frames[end:]
}

func opOf(frame []byte) proto.OpCode { return proto.OpCode(binary.BigEndian.Uint32(frame[4:])) }

// firstPath returns the path at the start of a request body, or nil.
func firstPath(body []byte) []byte {
	if len(body) < 4 {
		return nil
	}
	if n := int(int32(binary.BigEndian.Uint32(body))); n > 0 && n <= len(body)-4 {
		return body[4 : 4+n]
	}
	return nil
}

// appendPaths appends the paths that req refers to. The strings alias its body.
func (req *request) appendPaths(paths []string, limit int) []string {
	switch path := firstPath(req.body); {
	case req.keeperRead != nil:
		paths = req.keeperRead.AppendPaths(paths)
	case req.operation.paths == inSteps:
		d := jute.AliasDecoder(req.body)
		d.Limit(limit)
		eachStep(&d, req.operation.kind == kindRead, lookupKeeper,
			func(_ *operation, s *prepare.Step) { paths = append(paths, s.Path) })
	case path != nil && (req.operation.paths == named || req.operation.paths == lookedUp):
		paths = append(paths, unsafe.String(&path[0], len(path)))
	}
	return paths
}
