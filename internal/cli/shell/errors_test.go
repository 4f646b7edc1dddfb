// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"io"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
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
}

// Where a port is no ZooKeeper server's, the error says what it did.
func TestNoZooKeeperServer(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		for _, tc := range []struct{ greeting, timeout, want string }{
			{"SSH-2.0-server\r\n", "5s", `not a ZooKeeper client port, since the response begins with "SSH-"`},
			{"", "3s", " has not responded"},
		} {
			port, err := testnet.Listen(t, "127.0.0.1:0")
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
			if _, stderr, status := paddock(t, "-server", port.Addr().String(), "-timeout", tc.timeout, "ls", "/"); status != exitFailed || !strings.Contains(stderr, tc.want) {
				t.Errorf("greeting %q: status %d, %q", tc.greeting, status, stderr)
			}
		}
	})
}
