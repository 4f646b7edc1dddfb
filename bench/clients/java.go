// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// A jvm runs Clients.java. It lives for all loads, so that its code stays compiled.
type jvm struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out io.Reader
}

func startJava(command []string) *jvm {
	cmd := exec.Command(command[0], append(command[1:], *addr)...)
	cmd.Stderr = os.Stderr
	j := &jvm{cmd, must(cmd.StdinPipe()), must(cmd.StdoutPipe())}
	check(cmd.Start())
	return j
}

func (j *jvm) mode(name string) func(load, time.Duration) float64 {
	return func(l load, d time.Duration) (rate float64) {
		must(fmt.Fprintln(j.in, name, l.op, l.n, d.Milliseconds()))
		must(fmt.Fscanln(j.out, &rate))
		return rate
	}
}

func (j *jvm) stop() {
	j.in.Close()
	check(j.cmd.Wait())
}
