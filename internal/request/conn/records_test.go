// SPDX-License-Identifier: Apache-2.0

package conn_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/consistency"
	"paddock/internal/test/servertest"
	"paddock/proto"
)

// recordReader reads frames from a TLS connection, whose Read returns one record at most.
type recordReader struct {
	t  *testing.T
	nc net.Conn
}

// openRecords opens a session.
func openRecords(t *testing.T, addr string) recordReader {
	r := recordReader{t, connect(t, addr)}
	r.nc.Write(connectFrame)
	r.read(1)
	return r
}

// read reads all expected frames. It returns the number of records, and how many frames end in the last one.
func (r recordReader) read(frames int) (records, inLast int) {
	r.t.Helper()
	var pending []byte
	record := make([]byte, 16<<10)
	for ; frames > 0; frames -= inLast {
		n, err := r.nc.Read(record)
		if err != nil {
			r.t.Fatalf("%d frames are missing: %v", frames, err)
		}
		records++
		pending = append(pending, record[:n]...)
		inLast = 0
		for len(pending) >= 4 && len(pending) >= 4+int(binary.BigEndian.Uint32(pending)) {
			pending = pending[4+binary.BigEndian.Uint32(pending):]
			inLast++
		}
	}
	return records, inLast
}

// expectUnshared fails if kazoo or the C client would miss one of the frames.
func (r recordReader) expectUnshared(what string, frames int) {
	r.t.Helper()
	if _, inLast := r.read(frames); inLast != 1 {
		r.t.Errorf("%s: %d frames end in the last record", what, inLast)
	}
}

func inEachTLSMode(t *testing.T, test func(*testing.T, mode)) {
	for _, m := range []mode{overTLS, loopTLS} {
		t.Run(string(m), func(t *testing.T) { test(t, m) })
	}
	t.Run("blocking writes", func(t *testing.T) {
		servertest.Bubble(t, func(t *testing.T) { test(t, loopTLS) })
	})
}

func TestLastRecordEndsOneFrame(t *testing.T) { inEachTLSMode(t, testLastRecordEndsOneFrame) }

func testLastRecordEndsOneFrame(t *testing.T, m mode) {
	addr, _ := m.start(t, nil)
	r := openRecords(t, addr)
	exists := request(proto.OpExists, &proto.PathWatch{Path: "/none"})
	const perStep = 64 << 10 / 20 // so many of its responses are encrypted at once
	for _, n := range []int{2, 3, perStep, perStep + 2, 10000} {
		go r.nc.Write(bytes.Repeat(exists, n))
		r.expectUnshared(fmt.Sprint(n, " pipelined reads"), n)
	}

	r.nc.Write(request(proto.OpCreate, &proto.Create{Path: "/a", ACL: consistency.OpenACL}))
	r.read(1)
	r.nc.Write(request(proto.OpAddWatch, &proto.PathType{Path: "/a", Type: proto.AddWatchPersistent}))
	r.read(1)
	get := request(proto.OpGetData, &proto.PathWatch{Path: "/a"})
	for _, size := range []int{1, 20 << 10, 64 << 10, 900 << 10} {
		r.nc.Write(request(proto.OpSetData, &proto.SetData{Path: "/a", Data: make([]byte, size), Version: -1}))
		r.expectUnshared("a write to a watched znode", 2)
		r.nc.Write(slices.Concat(get, exists, exists))
		r.expectUnshared(fmt.Sprint("reads behind a value of ", size, " bytes"), 3)
	}
}

// The responses total exactly the 64 KiB that are encrypted at once, or one byte more or less.
func TestLastRecordOfAFullStep(t *testing.T) { inEachTLSMode(t, testLastRecordOfAFullStep) }

func testLastRecordOfAFullStep(t *testing.T, m mode) {
	addr, _ := m.start(t, nil)
	r := openRecords(t, addr)
	r.nc.Write(request(proto.OpCreate, &proto.Create{Path: "/a", ACL: consistency.OpenACL}))
	r.read(1)
	const header, stat, reads = 20, 68, 100 // a response without a body is one header
	const full = 64<<10 - reads*header - (header + 4 + stat)
	exists := bytes.Repeat(request(proto.OpExists, &proto.PathWatch{Path: "/none"}), reads)
	for size := full - 1; size <= full+1; size++ {
		r.nc.Write(request(proto.OpSetData, &proto.SetData{Path: "/a", Data: make([]byte, size), Version: -1}))
		r.read(1)
		r.nc.Write(slices.Concat(request(proto.OpGetData, &proto.PathWatch{Path: "/a"}), exists))
		r.expectUnshared(fmt.Sprint("reads behind a value of ", size, " bytes"), 1+reads)
	}
}

// The events fill the socket, so the server's last buffer is large and needs several blocking writes.
func TestLastRecordAfterABacklog(t *testing.T) { inEachTLSMode(t, testLastRecordAfterABacklog) }

func testLastRecordAfterABacklog(t *testing.T, m mode) {
	addr, _ := m.start(t, nil)
	writer, r := dial(t, addr, 60000), openRecords(t, addr)
	path := "/" + strings.Repeat("x", 3<<10)
	call(t, writer, proto.OpCreate, &proto.Create{Path: path, ACL: consistency.OpenACL})
	r.nc.Write(request(proto.OpAddWatch, &proto.PathType{Path: path, Type: proto.AddWatchPersistent}))
	r.read(1)
	const events = 500
	for range events {
		call(t, writer, proto.OpSetData, &proto.SetData{Path: path, Version: -1})
	}
	r.expectUnshared("events", events)
}

// Some tools read a response with one call.
func TestSingleResponseIsOneRecord(t *testing.T) { inEachTLSMode(t, testSingleResponseIsOneRecord) }

func testSingleResponseIsOneRecord(t *testing.T, m mode) {
	addr, _ := m.start(t, nil)
	r := openRecords(t, addr)
	exists := request(proto.OpExists, &proto.PathWatch{Path: "/"})
	r.nc.Write(slices.Concat(exists, exists))
	r.read(2)
	r.nc.Write(exists)
	if records, _ := r.read(1); records != 1 {
		t.Errorf("a single frame came in %d records", records)
	}

	nc := connect(t, addr)
	nc.Write([]byte("ruok"))
	record := make([]byte, 100)
	n, err := nc.Read(record)
	if string(record[:n]) != "imok" {
		t.Errorf("the first record is %q: %v", record[:n], err)
	}
}
