// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"

	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

func TestHistoryShowsProgressAndCanBeInterrupted(t *testing.T) {
	t.Parallel()
	s := servertest.Start(t, servertest.Options{})
	c, err := zk.Connect(t.Context(), s.Addr())
	must(t, err)
	defer c.Close()
	_, err = c.Create(t.Context(), "/a", make([]byte, 1<<18), []zk.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}, 0)
	must(t, err)

	cmd := paddock("history", "/", "--data", "--from", s.DataDir) // it prints more than the terminal takes
	terminal, err := pty.Start(cmd)
	must(t, err)
	defer terminal.Close()
	defer time.AfterFunc(patience, func() { cmd.Process.Kill() }).Stop()
	if shown, err := bufio.NewReader(terminal).ReadString('%'); !strings.HasPrefix(shown, "\rreading logs [") {
		t.Errorf("the terminal shows %.80q, %v", shown, err)
	}
	must(t, cmd.Process.Signal(os.Interrupt))
	if cmd.Wait(); cmd.ProcessState.String() != "signal: interrupt" {
		t.Errorf("it ends with %s", cmd.ProcessState)
	}
	_, err = c.Set(t.Context(), "/a", []byte("later"), 0)
	must(t, err)
	wantPast(t, s.DataDir, "get /a", 0, "later")
}
