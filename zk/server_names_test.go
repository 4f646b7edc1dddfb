// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"paddock/zk"
)

// A name may resolve to several servers. A server without a quorum accepts
// connections and closes them. The client must reach the others even if the
// resolver always lists that server first.
func TestNameOfSeveralServers(t *testing.T) {
	addr := serverAddr(t)
	_, port, _ := net.SplitHostPort(addr)
	bad, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip(err)
	}
	defer bad.Close()
	go func() {
		for {
			conn, err := bad.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	useDNS(t, typeA, []byte{127, 0, 0, 2}, []byte{127, 0, 0, 1})
	c, err := zk.Connect(testContext(t), "servers.test.:"+port)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}

func TestSRVRecords(t *testing.T) {
	ctx := testContext(t)
	addr := serverAddr(t)
	root := home(t, connect(t, addr))
	_, port, _ := net.SplitHostPort(addr)
	record := func(target string) []byte {
		return append(binary.BigEndian.AppendUint16(make([]byte, 4), uint16(must(strconv.Atoi(port))(t))), target...)
	}
	useDNS(t, typeSRV, record("\x09localhost\x00"))
	servers, chroot, err := zk.LookupServers(ctx, "dns-srv://_zk._tcp.test."+root)
	if err != nil || !slices.Equal(servers, []string{"localhost:" + port}) || chroot != root {
		t.Errorf("LookupServers: %q, %q, %v", servers, chroot, err)
	}
	c := connect(t, "dns-srv://_zk._tcp.test."+root)
	if names := must(c.Children(ctx, "/"))(t); len(names) != 0 || c.Server() != "localhost:"+port {
		t.Errorf("children %q on %s", names, c.Server())
	}
	c.Close()

	for text, records := range map[string][][]byte{"no such host": nil, "name no server": {record("\x00")}} {
		useDNS(t, typeSRV, records...)
		_, err := zk.Connect(ctx, "dns-srv://_zk._tcp.test.", zk.WithConnectRounds(1))
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("error %v, want %q", err, text)
		}
	}
}

const typeA, typeSRV = 1, 33

// useDNS gives every name these records until the test ends.
func useDNS(t *testing.T, typ byte, records ...[]byte) {
	old := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = old })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go answerDNS(theirs, typ, records)
		return ours, nil
	}}
}

// answerDNS answers one question, as over TCP.
func answerDNS(conn net.Conn, typ byte, records [][]byte) {
	defer conn.Close()
	var size [2]byte
	io.ReadFull(conn, size[:])
	query := make([]byte, binary.BigEndian.Uint16(size[:]))
	if _, err := io.ReadFull(conn, query); err != nil {
		return
	}
	question := query[12 : 12+bytes.IndexByte(query[12:], 0)+5] // name, type, class
	if question[len(question)-3] != typ {
		records = nil
	}
	b := append([]byte{0, 0, query[0], query[1], 0x81, 0x80, 0, 1, 0, byte(len(records)), 0, 0, 0, 0}, question...)
	for _, r := range records {
		b = append(b, 0xc0, 12, 0, typ, 0, 1, 0, 0, 0, 60, 0, byte(len(r)))
		b = append(b, r...)
	}
	binary.BigEndian.PutUint16(b, uint16(len(b)-2))
	conn.Write(b)
}
