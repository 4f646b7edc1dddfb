// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"paddock/internal/consensus/quorum"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// A REQUEST begins with session, cxid and operation. A REVALIDATE holds session and
// timeout, and its answer session and a boolean.
const (
	requestHead      = 8 + 4 + 4
	revalidateBytes  = 8 + 4
	revalidatedBytes = 8 + 1
)

func requestPacket(session int64, cxid int32, op proto.OpCode, body []byte, ids []proto.ClientInfo) proto.Packet {
	b := make([]byte, 0, requestHead+len(body))
	b = binary.BigEndian.AppendUint64(b, uint64(session))
	b = binary.BigEndian.AppendUint32(b, uint32(cxid))
	b = binary.BigEndian.AppendUint32(b, uint32(op))
	return proto.Packet{Type: proto.PacketRequest, Zxid: -1, Data: append(b, body...), Auth: ids}
}

func revalidatePacket(session int64, timeoutMs int32) proto.Packet {
	b := binary.BigEndian.AppendUint64(nil, uint64(session))
	return proto.Packet{Type: proto.PacketRevalidate, Zxid: -1, Data: binary.BigEndian.AppendUint32(b, uint32(timeoutMs))}
}

func revalidatedPacket(session int64, valid bool) proto.Packet {
	b := append(binary.BigEndian.AppendUint64(nil, uint64(session)), 0)
	if valid {
		b[8] = 1
	}
	return proto.Packet{Type: proto.PacketRevalidate, Zxid: -1, Data: b}
}

// checkRequest checks the length of a learner's REQUEST or REVALIDATE. The accessors
// below rely on it.
func checkRequest(p *proto.Packet) error {
	switch {
	case p.Type == proto.PacketRevalidate && len(p.Data) != revalidateBytes:
		return fmt.Errorf("it sent a malformed REVALIDATE packet of %d bytes", len(p.Data))
	case p.Type != proto.PacketRevalidate && len(p.Data) < requestHead:
		return fmt.Errorf("it sent a request of %d bytes", len(p.Data))
	}
	return nil
}

func sessionOf(p *proto.Packet) int64   { return int64(binary.BigEndian.Uint64(p.Data)) }
func timeoutOf(p *proto.Packet) int32   { return int32(binary.BigEndian.Uint32(p.Data[8:])) }
func cxidOf(p *proto.Packet) int32      { return int32(binary.BigEndian.Uint32(p.Data[8:])) }
func opOf(p *proto.Packet) proto.OpCode { return proto.OpCode(binary.BigEndian.Uint32(p.Data[12:])) }

// touchBytes is one entry of a PING's table
// (docs/protocol/quorum.md#packet-types): a session and its timeout in ms.
const touchBytes = 8 + 4

func parseTouches(b []byte) ([]pipeline.Touch, error) {
	if len(b)%touchBytes != 0 {
		return nil, fmt.Errorf("the peer sent a malformed PING: its session table has an invalid length of %d bytes",
			len(b))
	}
	out := make([]pipeline.Touch, 0, len(b)/touchBytes)
	for ; len(b) > 0; b = b[touchBytes:] {
		out = append(out, pipeline.Touch{Session: int64(binary.BigEndian.Uint64(b)), TimeoutMs: int32(binary.BigEndian.Uint32(b[8:]))})
	}
	return out, nil
}

// appendTouches never returns nil: a learner without touches sends an empty table.
func appendTouches(touches []pipeline.Touch) []byte {
	b := make([]byte, 0, touchBytes*len(touches))
	for _, t := range touches {
		b = binary.BigEndian.AppendUint64(b, uint64(t.Session))
		b = binary.BigEndian.AppendUint32(b, uint32(t.TimeoutMs))
	}
	return b
}

// withMemory puts a pipeline.Memory.Report before the touches, as KiB in two entries for the session 0. Earlier
// versions pass over that session.
func withMemory(touches []pipeline.Touch, f pipeline.MemoryReport) []pipeline.Touch {
	if f.Clients == 0 {
		return touches
	}
	entry := func(bytes int64) pipeline.Touch {
		return pipeline.Touch{TimeoutMs: int32(min(bytes>>10, math.MaxInt32))}
	}
	return slices.Insert(touches, 0, entry(f.Clients), entry(f.Danger))
}

// cutMemory is the reverse of withMemory. An observer master of Apache ZooKeeper passes only one of the entries on.
// That one stays among the touches, where it finds no session.
func cutMemory(list []pipeline.Touch) (touches []pipeline.Touch, f pipeline.MemoryReport) {
	if len(list) < 2 || list[0].Session != 0 || list[1].Session != 0 {
		return list, f
	}
	f.Clients = int64(list[0].TimeoutMs) << 10
	f.Danger = int64(list[1].TimeoutMs) << 10
	return list[2:], f
}

// membershipOf returns the membership that a packet carries, or nil.
func membershipOf(p *proto.Packet) *quorum.Config {
	switch p.Type {
	case proto.PacketNewLeader:
		return parseMembership(string(p.Data))
	case proto.PacketProposal, proto.PacketInform:
		return membershipOfTxn(p.Data)
	case proto.PacketInformAndActivate:
		if len(p.Data) > 8 {
			return membershipOfTxn(p.Data[8:])
		}
	}
	return nil
}

// txnTypeAt is the offset of a transaction's type, after session, cxid, zxid and time.
const txnTypeAt = 8 + 4 + 8 + 8

// membershipOfTxn returns the membership of a reconfig, or nil for other transactions.
func membershipOfTxn(b []byte) *quorum.Config {
	if len(b) < txnTypeAt+4 || proto.OpCode(binary.BigEndian.Uint32(b[txnTypeAt:])) != proto.OpReconfig {
		return nil
	}
	t, err := proto.DecodeTxn(b)
	if err != nil {
		return nil
	}
	set, ok := t.Body.(*proto.SetDataTxn)
	if !ok {
		return nil
	}
	return parseMembership(string(set.Data))
}

// parseMembership returns nil if text is empty or invalid.
func parseMembership(text string) *quorum.Config {
	if text == "" {
		return nil
	}
	c, err := quorum.Parse(text)
	if err != nil {
		return nil
	}
	return c
}
