// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

// asVersion35 returns the address of a relay that calls the server ZooKeeper 3.5. A later request
// fails the test, because such a server would close the connection, which all callers share.
func asVersion35(t *testing.T, server string) string {
	ln, err := testnet.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	dial := testnet.Dialer(t)
	var running sync.WaitGroup
	relay := func(client net.Conn) {
		defer client.Close()
		in := bufio.NewReader(client)
		if start, _ := in.Peek(4); string(start) == "srvr" {
			_, rest, _ := strings.Cut(word(t, server, "srvr"), "\n")
			io.WriteString(client, "Zookeeper version: 3.5.10-a32c7183, built on 05/29/2022 16:59 GMT\n"+rest)
			return
		} else if len(start) < 4 || start[0] != 0 {
			return
		}
		out, err := dial(context.Background(), server)
		if err != nil {
			return
		}
		defer out.Close()
		running.Go(func() { io.Copy(client, out) })
		for first := true; ; first = false {
			head, err := in.Peek(12) // the length, the xid and the operation
			if err != nil {
				return
			}
			if op := proto.OpCode(binary.BigEndian.Uint32(head[8:])); !first && op >= proto.OpGetEphemerals {
				t.Errorf("the console has sent %v", op)
			}
			io.CopyN(out, in, 4+int64(binary.BigEndian.Uint32(head)))
		}
	}
	running.Go(func() {
		for client, err := ln.Accept(); err == nil; client, err = ln.Accept() {
			running.Go(func() { relay(client) })
		}
	})
	t.Cleanup(func() {
		ln.Close()
		running.Wait()
	})
	return ln.Addr().String()
}

func TestOldServerGetsOnlyRequestsThatItKnows(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := consoletest.NewSite(t, true)
		s.Create("/many", "", "/a", "", "/a/b", "", "/a/b/c", "", "/gone", "", "/gone/b", "")
		var ops []zk.Op
		for range 1000 { // so many that the search for locks would count them
			ops = append(ops, zk.CreateOp("/many/", nil, zk.OpenACL, zk.Sequential))
		}
		s.Must(s.ZK.Multi(t.Context(), ops...))
		s.Lock("/a")
		s.Lock("/gone")
		since := s.Remove("/gone/b")
		s.Remove("/gone")

		c := consoletest.For(t, asVersion35(t, s.Servers), s.Dir).As(consoletest.Ann)
		c.Get("/watch/v1/a").Want(501, "3.6 or later")
		c.Do("POST", "/watch/v1", object{"paths": []string{"/a"}}).Want(501, "3.6 or later")
		c.Do("DELETE", "/znodes/v1/a?recursive=true", nil).Want(501, "3.6 or later")
		c.Do("POST", "/api/v1/copy", object{"path": "/a", "target": "/b"}).Want(409, "3.7 or later")
		c.Do("POST", "/api/v1/move", object{"path": "/a", "target": "/b"}).Want(409, "3.7 or later")

		c.Get("/api/v1/children?path=/many").Want(200, `"total":1000`)
		c.Get("/api/v1/locks?path=/").Want(200, `"locks":[]`)
		c.Get("/api/v1/space?path=/").Want(200, `"/many"`)
		c.Get("/api/v1/history?path=/gone").Want(200, `"/gone/b"`)
		c.Do("POST", "/api/v1/history/undo", object{"path": "/gone", "since": since}).Want(200, "2 znodes created")
		c.Do("POST", "/api/v1/copy", object{"path": "/a", "target": "/b", "noAcl": true}).Want(200)
		c.Do("POST", "/api/v1/delete", object{"path": "/a"}).Want(200)
	})
}
