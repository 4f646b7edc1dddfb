// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"io"
	"net"
	"strings"
	"testing"

	"paddock/zk"
)

// A retry does not help with a reply that is too large, so the error gives its size and the
// remedy.
func TestAnswerTooLarge(t *testing.T) {
	err := &zk.Error{Op: "getChildren", Path: "/big", Code: zk.ErrConnectionLoss, Cause: &zk.ReplyTooLargeError{Size: 17 << 20, Max: 16 << 20}}
	if text := errorText(err); len(text) != 1 || strings.Contains(text[0], "ConnectionLoss") ||
		!strings.Contains(text[0], "/big") || !strings.HasSuffix(text[0], " JVMFLAGS=-Djute.maxbuffer=17825792") {
		t.Errorf("%q", text)
	}
	for _, tc := range []struct {
		client, both string
		want         int
	}{
		{"", "", 256 << 20},
		{"-Xmx1g -Djute.maxbuffer=285212672", "", 272 << 20},
		{"-Djute.maxbuffer=285212672", "-Djute.maxbuffer=0x12000000", 288 << 20}, // zkCli.sh puts JVMFLAGS last
		{"-Djute.maxbuffer=4194304", "", 256 << 20},                              // larger than zkCli's own, smaller than ours
		{"-Djute.maxbuffer=much", "", 256 << 20},
	} {
		t.Setenv("CLIENT_JVMFLAGS", tc.client)
		t.Setenv("JVMFLAGS", tc.both)
		var s shell
		if _, err := s.options(nil); err != nil {
			t.Fatal(err)
		}
		if got := s.maxReply(); got != tc.want {
			t.Errorf("CLIENT_JVMFLAGS=%q JVMFLAGS=%q: %d, want %d", tc.client, tc.both, got, tc.want)
		}
	}
}

// Where a port is no ZooKeeper server's, the error says what it did.
func TestNoZooKeeperServer(t *testing.T) {
	for _, tc := range []struct{ greeting, want string }{
		{"SSH-2.0-server\r\n", `no ZooKeeper server answers with "SSH-"`},
		{"", " has not answered"},
	} {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer port.Close()
		go func() {
			for {
				c, err := port.Accept()
				if err != nil {
					return
				}
				defer c.Close()
				io.WriteString(c, tc.greeting)
			}
		}()
		if _, stderr, status := paddock(t.Context(), "-server", port.Addr().String(), "-timeout", "200", "ls", "/"); status != exitFailed || !strings.Contains(stderr, tc.want) {
			t.Errorf("greeting %q: status %d, %q", tc.greeting, status, stderr)
		}
	}
}
