// SPDX-License-Identifier: Apache-2.0

//go:build unix

package recipes

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"paddock/internal/servertest/process"
	"paddock/zk"
	"paddock/zktest"
)

// Virtual time cannot stop the timers of one client, so this test stops a real process.
func TestStoppedProcessKnowsAtOnce(t *testing.T) {
	t.Parallel()
	const variable = "RECIPES_HOLDER_OF"
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	w := &world{t: t, ctx: ctx}
	if addr := os.Getenv(variable); addr != "" {
		holdUntilInput(w, addr)
		return
	}
	server := zktest.Start(t)
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+server.Addr())
	input, err := cmd.StdinPipe()
	w.must(err)
	output, err := cmd.StdoutPipe()
	w.must(err)
	holder, err := process.Start(cmd)
	w.must(err)
	defer holder.Kill()
	lines := bufio.NewReader(output)
	var fence int64
	_, err = fmt.Fscanln(lines, &fence)
	w.must(err)

	holder.Signal(syscall.SIGSTOP)
	if h := w.acquire(NewLock(server.Connect(), "/l")); h.Fence() <= fence {
		t.Errorf("the fencing number %d follows %d", h.Fence(), fence)
	}
	fmt.Fprintln(input)
	holder.Signal(syscall.SIGCONT)
	if line, err := lines.ReadString('\n'); line != "holds: false\n" {
		t.Errorf("the old holder says %q, %v", line, err)
	}
}

func holdUntilInput(w *world, addr string) {
	c, err := zk.Connect(w.ctx, addr, zk.WithSessionTimeout(time.Second))
	w.must(err)
	defer c.Close()
	h := w.acquire(NewLock(c, "/l"))
	fmt.Println(h.Fence())
	fmt.Scanln()
	fmt.Println("holds:", h.Context().Err() == nil)
	fmt.Scanln() // an exit would close the pipe before the parent has read it
}
