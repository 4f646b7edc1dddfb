// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// muteConn sends nothing once it is muted, and stays open.
type muteConn struct {
	*net.TCPConn
	muted chan struct{}
}

func (c muteConn) Write(b []byte) (int, error) {
	select {
	case <-c.muted:
		return len(b), nil
	default:
		return c.TCPConn.Write(b)
	}
}

func (c muteConn) Read(b []byte) (int, error) {
	select {
	case <-c.muted:
		return 0, net.ErrClosed
	default:
		return c.TCPConn.Read(b)
	}
}

func (muteConn) Close() error { return nil }

// This test needs real sockets, because only the kernel responds to keepalive probes.
func TestExpiryTellsAPausedClientFromACutNetwork(t *testing.T) {
	t.Parallel()
	for fault, socket := range map[string]string{"pause": "open", "full buffer": "open", "cut": "unreachable"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			c := &cluster{t: t}
			s := servertest.Start(t, servertest.Options{Settings: map[string]string{"tickTime": "500"}})
			conn, err := net.Dial("tcp", s.Addr())
			c.must(err)
			defer conn.Close()
			only, dialed := muteConn{conn.(*net.TCPConn), make(chan struct{})}, false
			dial := func(context.Context, string) (net.Conn, error) {
				if dialed {
					return nil, net.ErrClosed
				}
				dialed = true
				return only, nil
			}
			client := servertest.Connect(t, s.Addr(), zk.WithDialer(dial), zk.WithSessionTimeout(8*time.Second))
			_, err = client.Create(t.Context(), "/large", make([]byte, 500_000), zk.OpenACL, 0)
			c.must(err)
			close(only.muted)
			switch fault {
			case "full buffer": // the kernel then probes at growing intervals
				c.must(only.SetReadBuffer(4096))
				const getData = "\x00\x00\x00\x13\x00\x00\x00\x09\x00\x00\x00\x04\x00\x00\x00\x06/large\x00"
				_, err = only.TCPConn.Write([]byte(getData))
				c.must(err)
			case "cut":
				c.must(dropAllPackets(only.TCPConn))
			}
			s.Log.Await(t, "session expired")
			want := fmt.Sprintf("session=%s .* socket=%s ", client.SessionID(), socket)
			if got := s.Log.Lines("session expired")[0]; !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// dropAllPackets makes the kernel ignore what arrives for a socket.
func dropAllPackets(conn *net.TCPConn) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	filter := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	var attachErr error
	if err := raw.Control(func(fd uintptr) {
		attachErr = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &filter)
	}); err != nil {
		return err
	}
	return attachErr
}
