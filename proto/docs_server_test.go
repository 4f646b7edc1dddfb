// SPDX-License-Identifier: Apache-2.0

package proto_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"reflect"
	"slices"
	"testing"
	"time"

	"paddock/internal/test/testnet"
	"paddock/jute"
	"paddock/proto"
	"paddock/zktest"
)

// docConn is a connection to a fresh server. Any error ends the test.
type docConn struct {
	t    *testing.T
	conn net.Conn
}

func dialServer(t *testing.T) docConn {
	t.Helper()
	conn, err := testnet.Dialer(t)(t.Context(), zktest.Start(t).Addr())
	c := docConn{t, conn}
	c.must(err)
	t.Cleanup(func() { conn.Close() })
	c.must(conn.SetDeadline(time.Now().Add(time.Minute)))
	return c
}

func (c docConn) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c docConn) write(b []byte) {
	c.t.Helper()
	_, err := c.conn.Write(b)
	c.must(err)
}

func (c docConn) read(n int) []byte {
	c.t.Helper()
	b := make([]byte, n)
	_, err := io.ReadFull(c.conn, b)
	c.must(err)
	return b
}

// exchange sends one frame and returns the next.
func (c docConn) exchange(b []byte) []byte {
	c.t.Helper()
	c.write(withLength(b))
	return c.read(int(binary.BigEndian.Uint32(c.read(4))))
}

// call sends a request that must succeed, and returns the body of the reply.
func (c docConn) call(op proto.OpCode, body []byte) []byte {
	c.t.Helper()
	reply := c.exchange(append(jute.Marshal(&proto.RequestHeader{Xid: 1, Type: op}), body...))
	var h proto.ReplyHeader
	c.must(jute.Unmarshal(reply, &h))
	if h.Err != proto.OK {
		c.t.Fatalf("%s: %v", op, h.Err)
	}
	return reply[jute.Size(&h):]
}

func TestDocWalkthrough(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		varies := []string{"sessionId", "passwd", "ctime", "mtime"}
		c := dialServer(t)
		for i, e := range docExamples(t, "../docs/protocol/walkthrough.md") {
			if e.kind == "client" {
				c.write(join(e.fields))
				continue
			}
			for _, f := range e.fields {
				if got := c.read(len(f.bytes)); !bytes.Equal(got, f.bytes) && !slices.Contains(varies, f.name) {
					t.Fatalf("frame %d: the server sent %s %x, the page shows %x", i+1, f.name, got, f.bytes)
				}
			}
		}
		if rest, err := io.ReadAll(c.conn); len(rest) > 0 || err != nil {
			t.Errorf("after the last frame: %x, %v; want the end of the connection", rest, err)
		}
	})
}

// TestDocRequests sends each opcode with the request record that its row names,
// and decodes the reply as the row's response record.
func TestDocRequests(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		// These are not for clients, are lists, or need an ensemble.
		skip := []proto.OpCode{proto.OpCheck, proto.OpDeleteContainer, proto.OpCreateSession, proto.OpError,
			proto.OpNotification, proto.OpMulti, proto.OpMultiRead, proto.OpReconfig}
		open := []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}
		c := dialServer(t)
		c.exchange(jute.Marshal(&proto.ConnectRequest{TimeOut: 30000}))
		for _, row := range docRows(t, "Opcode | Name | Request | Response") {
			op, path := proto.OpCode(docNumber(t, row[0])), "/"+row[1]
			if slices.Contains(skip, op) {
				continue
			}
			c.call(proto.OpCreate, jute.Marshal(&proto.Create{Path: path, ACL: open}))
			values := map[string]any{"Path": path, "ACL": open, "Scheme": "digest", "WithPersistent": op == proto.OpSetWatches2}
			switch op {
			case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer:
				values["Path"] = path + "/child"
			case proto.OpCreateTTL:
				values["Path"], values["Flags"], values["TTL"] = path+"/child", proto.FlagTTL, proto.MaxTTL
			case proto.OpCheckWatches, proto.OpRemoveWatches:
				c.call(proto.OpExists, jute.Marshal(&proto.PathWatch{Path: path, Watch: true}))
				values["Type"] = proto.WatcherData
			}
			var request []byte
			if row[2] != "–" {
				request = encodeWith(newRecord(t, row[2]).(jute.Record), values)
			}
			var response []string
			if row[3] != "–" {
				response = row[3:4]
			}
			decodeFields(t, c.call(op, request), response)
		}
	})
}

// encodeWith encodes r with the given values of fields. Other slices are empty
// rather than null.
func encodeWith(r jute.Record, values map[string]any) []byte {
	v := reflect.ValueOf(r).Elem()
	for i, f := range reflect.VisibleFields(v.Type()) {
		if value, ok := values[f.Name]; ok {
			v.Field(i).Set(reflect.ValueOf(value))
		} else if f.Type.Kind() == reflect.Slice {
			v.Field(i).Set(reflect.MakeSlice(f.Type, 0, 0))
		}
	}
	return jute.Marshal(r)
}
