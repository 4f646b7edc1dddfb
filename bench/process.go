// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"zkbench/internal/meter"
)

// child returns a command with a process group of its own, which the end of ctx kills.
// The command does not outlive this process, however that ends.
func child(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// debianPackages has the package of each tool.
var debianPackages = map[string]string{"unshare": "util-linux", "nsenter": "util-linux", "ip": "iproute2", "nft": "nftables", "strace": "strace"}

// need returns an error that names the tools that are missing.
func need(tools ...string) error {
	var missing []string
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			missing = append(missing, fmt.Sprintf("%s (Debian: %s)", tool, debianPackages[tool]))
		}
	}
	if missing != nil {
		return fmt.Errorf("this needs %s", strings.Join(missing, ", "))
	}
	return nil
}

// script runs a tool with the lines of input.
func script(input string, words ...string) error {
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, bytes.TrimSpace(out))
	}
	return nil
}

// freeze sends SIGSTOP to the servers.
func freeze(servers ...*server) (thaw func()) {
	send := func(sig syscall.Signal) {
		for _, s := range servers {
			syscall.Kill(-s.pid, sig)
		}
	}
	send(syscall.SIGSTOP)
	return func() { send(syscall.SIGCONT) }
}

// delayFlushes makes each flush of the servers wait for d first. undo also releases those that wait.
func delayFlushes(ctx context.Context, d time.Duration, servers ...*server) (undo func(), err error) {
	words := []string{"strace", "-f", "-qq", "-o", os.DevNull, "-e", "trace=fsync,fdatasync",
		"-e", fmt.Sprintf("inject=fsync,fdatasync:delay_enter=%dms", d.Milliseconds())}
	var pids []int
	for _, s := range servers {
		pids = append(pids, meter.Tree(s.pid)...)
	}
	for _, pid := range pids {
		words = append(words, "-p", strconv.Itoa(pid))
	}
	ctx, cancel := context.WithCancel(ctx)
	cmd := child(ctx, words...)
	var out bytes.Buffer
	exited := make(chan struct{})
	cmd.Stderr = &out
	if err := cmd.Start(); err != nil {
		cancel()
		return nil, err
	}
	go func() {
		cmd.Wait()
		cancel()
		close(exited)
	}()
	undo = func() {
		cancel()
		<-exited
	}
	if await(ctx, "strace", func() bool { return traced(pids) }) != nil {
		undo()
		return nil, fmt.Errorf("strace does not attach, for which it may need root: %s", bytes.TrimSpace(out.Bytes()))
	}
	return undo, nil
}

// traced reports whether all threads of the processes have a tracer.
func traced(pids []int) bool {
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
		for _, file := range threads {
			if status, _ := os.ReadFile(file); bytes.Contains(status, []byte("\nTracerPid:\t0\n")) {
				return false
			}
		}
	}
	return true
}
