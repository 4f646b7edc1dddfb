// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/proto"
	"paddock/zk"
)

// A fault strikes once, at the nth request of one type.
type fault struct {
	kind string // "interrupt", "lost request" or "lost reply"
	op   proto.OpCode
	nth  int32
}

// run runs a command in a session that suffers the fault.
func (f fault) run(t *testing.T, addr, command string) (stderr string, status int) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var count atomic.Int32
	var armed atomic.Bool
	hooks := zk.Hooks{Call: func(_ context.Context, op proto.OpCode, _ string) func(zk.CallInfo) {
		if op == proto.OpCreate || op == proto.OpCreate2 || op == proto.OpDelete {
			op = proto.OpMulti // a transaction of one write
		}
		switch {
		case op != f.op || count.Add(1) != f.nth:
		case f.kind == "interrupt":
			interrupt()
		default:
			armed.Store(true)
		}
		return nil
	}}
	dial := func(_ context.Context, address string) (net.Conn, error) {
		conn, err := net.Dial("tcp", address)
		return faultyConn{conn, f.kind, &armed}, err
	}
	c, err := zk.Connect(t.Context(), addr, zk.WithHooks(hooks), zk.WithDialer(dial))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var out strings.Builder
	s := &shell{c: c, out: newOutput(&out), err: newOutput(&out)}
	s.do(ctx, split("addauth digest joe:secret"))
	status = s.do(ctx, split(command))
	return out.String(), status
}

type faultyConn struct {
	net.Conn
	kind  string
	armed *atomic.Bool
}

func (c faultyConn) Write(b []byte) (int, error) {
	if c.kind == "lost request" && c.armed.Swap(false) {
		c.Close()
	}
	return c.Conn.Write(b)
}

func (c faultyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.kind == "lost reply" && c.armed.Swap(false) {
		return 0, net.ErrClosed
	}
	return n, err
}

// After a fault no ACL is wider than its original, and the steps in the manual finish the job.
func TestTransferFaults(t *testing.T) {
	const login = "-auth digest:joe:secret "
	for _, tc := range []struct {
		command string
		fault
		status int
		says   string
	}{
		{"import FILE /b", fault{"interrupt", proto.OpMulti, 1}, exitFailed, "after 2 of 4 changes\ninterrupted"},
		{"import FILE /b", fault{"lost reply", proto.OpMulti, 1}, exitFailed, "after 0 of 4 changes\nThe last batch"},
		{"cp /a /b", fault{"interrupt", proto.OpMulti, 2}, exitFailed, "after 3 of 4 changes\ninterrupted"},
		{"cp /a /b", fault{"lost request", proto.OpMulti, 2}, exitFailed, "ConnectionLoss"},
		{"cp /a /b", fault{"lost request", proto.OpSetACL, 1}, exitOK, "4 created"},
		{"cp /a /b", fault{"lost reply", proto.OpSetACL, 1}, exitOK, "4 created"},
		{"mv /a /b", fault{"interrupt", proto.OpMulti, 2}, exitFailed, "Keep the target"},
		{"mv /a /b", fault{"lost request", proto.OpMulti, 3}, exitFailed, "Keep the target"},
		{"mv /a /b", fault{"lost reply", proto.OpMulti, 1}, exitFailed, "Keep the target"},
	} {
		t.Run(fmt.Sprint(tc.command[:2], tc.fault), func(t *testing.T) {
			t.Parallel()
			addr := serverWith(t, "addauth digest joe:secret\ncreate /a x auth::cdrwa")
			run := func(command string) string { return succeed(t, addr, split(login+command)...) }
			for i := range 3 { // each needs its own transaction
				run(fmt.Sprintf("create /a/%d %s", i, strings.Repeat("x", 500_000)))
			}
			before := run("export /a")
			stderr, status := tc.run(t, addr, strings.Replace(tc.command, "FILE", `"`+privateFile(t, before)+`"`, 1))
			if status != tc.status || !strings.Contains(stderr, tc.says) {
				t.Errorf("status %d, %q", status, stderr)
			}
			diff(t, run("getAcl /b"), run("getAcl /a"))
			run("cp -f /a /b")
			if run("export /b") != strings.ReplaceAll(before, `"/a`, `"/b`) {
				t.Error("the finished copy differs")
			}
		})
	}
}

func TestInterruptEndsSetACL(t *testing.T) {
	addr := serverWith(t, "create /a\ncreate /a/b\ncreate /a/c\ncreate /a/d")
	stderr, status := fault{"interrupt", proto.OpSetACL, 1}.run(t, addr, "setAcl -R /a world:anyone:ra")
	if status != exitFailed || strings.Count(stderr, "interrupted") != 1 {
		t.Errorf("status %d, %q", status, stderr)
	}
}
