// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
	"paddock/zk"
)

// A server starts, serves and stops even if its log is never read.
func TestNobodyReadsTheLog(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		gone bool // the other end of the pipe is closed, or else the pipe is full
	}{{"slow", false}, {"gone", true}} {
		t.Run(tc.name, func(t *testing.T) {
			reader, log, err := os.Pipe()
			must(t, err)
			defer reader.Close()
			must(t, log.SetWriteDeadline(time.Now().Add(100*time.Millisecond)))
			if _, err := log.Write(make([]byte, 1<<20)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("the pipe is not full: %v", err)
			}
			if tc.gone {
				reader.Close()
			}
			port := testport.Free(t)
			server := impatient(paddock("server", "--data-dir", t.TempDir(), "--port", fmt.Sprint(port)))
			server.Stderr = log
			p, err := process.Start(server)
			must(t, err)
			defer p.Kill()
			log.Close()
			must(t, p.AwaitServing(fmt.Sprintf("127.0.0.1:%d", port)))
			if status := p.Stop(t, syscall.SIGTERM); status != 0 {
				t.Errorf("exit status %d", status)
			}
		})
	}
}

// A file that blocks, here a named pipe without a reader, holds up neither a write nor the shutdown.
func TestNobodyReadsTheAuditLog(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "pipe")
	must(t, exec.Command("mkfifo", pipe).Run())
	s := startServer(t, impatient(paddock("server", "--set", "audit.enable=true", "--set", "auditlog.file="+pipe)))
	createAndLeave(t, s, zk.Ephemeral)
	must(t, s.Stop())
}

func TestAuditOfTheStop(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit")
	s := servertest.Start(t, servertest.Options{Command: paddock("server").Args,
		JVMFlags: "-Dzookeeper.audit.enable=true -Dzookeeper.auditlog.file=" + file})
	must(t, s.Stop())
	awaitInFile(t, file, "\toperation=serverStop\tresult=invoked\n")
}
