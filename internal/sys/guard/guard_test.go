// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// With the first variable the test binary is a parent or a child. The second has the test's address.
const roleVariable, addressVariable = "GUARD_TEST_ROLE", "GUARD_TEST_ADDRESS"

func TestMain(m *testing.M) {
	Main()
	role := os.Getenv(roleVariable)
	if role == "" {
		os.Exit(m.Run())
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	if role == "child" && os.Getenv("GUARD_TEST_WILLING") != "" {
		signal.Reset(syscall.SIGTERM)
	}
	conn, err := net.Dial("tcp", os.Getenv(addressVariable))
	if err == nil && role == "parent" {
		child := exec.Command(os.Args[0])
		child.Env = append(os.Environ(), roleVariable+"=child")
		err = child.Start()
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	conn.Read(make([]byte, 1))
	os.Exit(7)
}

// The command is a parent that ignores SIGTERM, and its child. Each lives as long as its connection to the test.
func TestRun(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name, env string
		end       func(left *atomic.Int64, parent net.Conn)
		status    int
		err       error
	}{
		{"the lease ends", "", func(left *atomic.Int64, _ net.Conn) { left.Store(0) }, 137, ErrExpired},
		{"the parent ends", "GUARD_TEST_WILLING=1", func(_ *atomic.Int64, parent net.Conn) { parent.Write([]byte{0}) }, 7, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			deadline := time.Now().Add(time.Minute)
			l.SetDeadline(deadline)
			var left atomic.Int64
			left.Store(int64(time.Hour))
			c := Command{
				Path: self, Args: []string{self}, Env: append(os.Environ(), roleVariable+"=parent", addressVariable+"="+l.Addr().String()),
				Left: func() time.Duration { return time.Duration(left.Load()) }, Notice: time.Second,
			}
			if tc.env != "" {
				c.Env = append(c.Env, tc.env)
			}
			result := make(chan string, 1)
			go func() { result <- fmt.Sprint(c.Run(context.Background())) }()
			var conns [2]net.Conn
			for i := range conns {
				if conns[i], err = l.Accept(); err != nil {
					t.Fatal(err)
				}
				defer conns[i].Close()
				conns[i].SetDeadline(deadline)
			}
			tc.end(&left, conns[0])
			for i, conn := range conns {
				if _, err := io.ReadAll(conn); os.IsTimeout(err) {
					t.Fatalf("process %d runs on", i)
				}
			}
			if got, want := <-result, fmt.Sprint(tc.status, tc.err); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestNoStartWithoutTime(t *testing.T) {
	c := Command{Path: "none", Args: []string{"none"}, Left: func() time.Duration { return time.Second }, Notice: time.Second}
	if _, err := c.Run(t.Context()); err != ErrExpired {
		t.Error(err)
	}
}
