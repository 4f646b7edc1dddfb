// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/jute"
	"paddock/proto"
)

// reconfig asks a server to change the membership, and returns its answer: the
// new one's text.
func (c *cluster) reconfig(sid int, q proto.Reconfig) (string, proto.Code) {
	c.t.Helper()
	nc := mustDial(c.t, c.Addr(sid))
	defer nc.Close()
	send := func(b []byte) {
		_, err := nc.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
		c.must(err)
	}
	receive := func() []byte {
		var n [4]byte
		_, err := io.ReadFull(nc, n[:])
		c.must(err)
		b := make([]byte, binary.BigEndian.Uint32(n[:]))
		_, err = io.ReadFull(nc, b)
		c.must(err)
		return b
	}
	send(jute.Marshal(&proto.ConnectRequest{TimeOut: 30000, Passwd: make([]byte, 16)}))
	receive()
	head := binary.BigEndian.AppendUint32(nil, 1) // xid
	send(append(binary.BigEndian.AppendUint32(head, uint32(proto.OpReconfig)), jute.Marshal(&q)...))
	reply := receive()
	if code := proto.Code(binary.BigEndian.Uint32(reply[12:])); code != proto.OK {
		return "", code
	}
	n := binary.BigEndian.Uint32(reply[16:])
	return string(reply[20 : 20+n]), proto.OK
}

// with is what each running server must show of its membership.
func (c *cluster) with(what string, ok func(text string) bool) {
	c.t.Helper()
	c.await("every server knowing "+what, func() bool {
		for _, n := range c.Servers {
			if n.Running() && !ok(n.Local().Health().Membership.String()) {
				return false
			}
		}
		return true
	})
}

// The membership changes while the ensemble serves: a server joins, and the
// leader goes. This test uses real sockets and disks, since only real addresses overlap.
func TestMembershipChanges(t *testing.T) {
	c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
	c.Start()
	lead := c.Leader()
	cl := c.connect()
	paths := c.fill(cl, "of-three", 5)
	c.with("its first version", func(text string) bool { return strings.HasSuffix(text, "\nversion=100000000") })

	null := jute.Null()
	if _, code := c.reconfig(lead, proto.Reconfig{Joining: null, Leaving: "1,2", NewMembers: null, CurConfigID: -1}); code != proto.ErrBadArguments {
		t.Errorf("an ensemble of one: %v", code)
	}
	if _, code := c.reconfig(lead, proto.Reconfig{Joining: null, Leaving: "1", NewMembers: null, CurConfigID: 5}); code != proto.ErrBadVersion {
		t.Errorf("from another version: %v", code)
	}

	line := c.Add('p')
	c.Members = append(c.Members, line)
	c.Start(4)
	c.Leader()
	text, code := c.reconfig(others(lead)[0], proto.Reconfig{Joining: fmt.Sprintf("%s;127.0.0.1:%d", line, c.Server(4).Port()),
		Leaving: null, NewMembers: null, CurConfigID: 0x100000000})
	if code != proto.OK || !strings.Contains(text, "server.4=") {
		t.Fatalf("joining: %v, %q", code, text)
	}
	c.with("four members", func(text string) bool { return strings.Contains(text, "server.4=") })
	c.Leader()
	paths = append(paths, c.fill(cl, "of-four", 5)...)
	c.agree()

	// An address for listening is not given to others.
	text, code = c.reconfig(lead, proto.Reconfig{Joining: fmt.Sprintf("%s;127.0.0.1:%d", strings.Replace(line, "127.0.0.1", "0.0.0.0", 1), c.Server(4).Port()),
		Leaving: null, NewMembers: null, CurConfigID: -1})
	if code != proto.OK || !strings.Contains(text, "server.4=127.0.0.1:") {
		t.Errorf("named 0.0.0.0: %v, %q", code, text)
	}

	// Its clients' port moves; connections that there are stay.
	stays := c.connect(4)
	defer stays.Close()
	if _, _, err := stays.Exists(context.Background(), "/"); err != nil {
		t.Fatal(err)
	}
	old, moved := c.Server(4).Port(), testport.Free(t)
	move := func() {
		if _, code := c.reconfig(lead, proto.Reconfig{Joining: fmt.Sprintf("%s;127.0.0.1:%d", line, moved), Leaving: null, NewMembers: null, CurConfigID: -1}); code != proto.OK {
			t.Fatalf("another client port: %v", code)
		}
	}
	// The new one is taken, and given again when it is free.
	taken, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", moved))
	c.must(err)
	move()
	c.said(4, "the old one stays")
	taken.Close()
	move()
	c.await("the client port to move", func() bool {
		return c.listens(fmt.Sprintf("127.0.0.1:%d", moved)) && !c.listens(fmt.Sprintf("127.0.0.1:%d", old))
	})

	// Likewise where only the address is another, and the two overlap.
	for _, host := range []string{"0.0.0.0", "127.0.0.1"} {
		if _, code := c.reconfig(lead, proto.Reconfig{Joining: fmt.Sprintf("%s;%s:%d", line, host, moved), Leaving: null, NewMembers: null, CurConfigID: -1}); code != proto.OK {
			t.Fatalf("clients on %s: %v", host, code)
		}
		c.await("clients being served on "+host, func() bool {
			at := c.Server(4).Local().ClientAddr().(*net.TCPAddr)
			return at.Port == moved && at.IP.IsUnspecified() == (host == "0.0.0.0")
		})
	}
	if _, _, err := stays.Exists(context.Background(), "/"); err != nil {
		t.Errorf("a connection to the port that was: %v", err)
	}

	lead = c.Leader()
	text, code = c.reconfig(lead%4+1, proto.Reconfig{Joining: null, Leaving: fmt.Sprint(lead), NewMembers: null, CurConfigID: -1})
	if code != proto.OK || strings.Contains(text, fmt.Sprintf("server.%d=", lead)) {
		t.Fatalf("leaving: %v, %q", code, text)
	}
	c.Kill(lead)
	c.with("three members", func(text string) bool { return !strings.Contains(text, fmt.Sprintf("server.%d=", lead)) })
	c.Leader()
	paths = append(paths, c.fill(cl, "of-others", 5)...)
	c.agree()

	// What is on disk is what they start with.
	for _, n := range c.Servers {
		if !n.Running() {
			continue
		}
		main, err := os.ReadFile(filepath.Join(c.Dir, fmt.Sprintf("zoo%d.cfg", n.ID)))
		if err != nil || !strings.Contains(string(main), "dynamicConfigFile=") || strings.Contains(string(main), "server.") {
			t.Errorf("server %d: zoo.cfg is %q, %v", n.ID, main, err)
		}
	}
	for _, n := range c.Servers {
		if n.Running() {
			sid := n.ID
			c.Stop(sid)
			c.Start(sid)
			c.Leader()
			c.has(sid, paths...)
		}
	}
	c.agree()
	shown := c.connect(lead%4 + 1)
	defer shown.Close()
	data, _, err := shown.Get(context.Background(), proto.ConfigPath)
	if err != nil || string(data) != text {
		t.Errorf("%s is %q, %v, want %q", proto.ConfigPath, data, err, text)
	}
}

// lockedFS is the system's files, but for those that would hold a membership.
type lockedFS struct{ vfs.FS }

func (f lockedFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if flag&(os.O_WRONLY|os.O_RDWR) != 0 && strings.HasPrefix(filepath.Base(name), "zoo") {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return f.FS.OpenFile(name, flag, perm)
}

// A configuration that was mounted read-only is no reason not to serve; but no server
// takes on members that it would forget.
func TestConfigurationIsReadOnly(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		for _, n := range c.Servers {
			n.Hooks.ConfigFS = lockedFS{vfs.OS}
		}
		c.Start()
		lead := c.Leader()
		c.create(c.connect(), "/served")
		if _, code := c.reconfig(lead, proto.Reconfig{Joining: jute.Null(), Leaving: "3", NewMembers: jute.Null(), CurConfigID: -1}); code != proto.ErrReconfigDisabled {
			t.Errorf("a reconfig: %v", code)
		}
		c.said(1, "the members of the ensemble cannot change")
		c.agree()
	})
}
