// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"paddock/internal/config"
	"paddock/internal/sys/display"
	"paddock/internal/sys/userdir"
)

const (
	startTime = 30 * time.Second // less than the 90 s that systemd allows a forking service
	stopTime  = time.Minute      // a server needs 10 s at most
	pollTime  = 10 * time.Millisecond
)

// Start runs "program server zoo.cfg" in the background, and waits until that server has
// loaded its data and opened its ports. One that is still loading after startTime counts
// as started.
func (in *Instance) Start(ctx context.Context, program string) error {
	// The checks come first, since the pid file would create dataDir.
	if err := config.CheckDataDirs(in.file); err != nil {
		return err
	}
	if err := in.CheckDirs(); err != nil {
		return err
	}
	ready, childEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	defer ready.Close()
	cmd := exec.Command(program, "server", in.file)
	cmd.ExtraFiles, cmd.Env = []*os.File{childEnd}, append(os.Environ(), readyVariable+"=3")
	var earlier int64 // bytes of earlier starts
	if info, err := os.Stat(in.outFile()); err == nil {
		earlier = info.Size()
	}
	fmt.Fprint(in.out, "Starting zookeeper ... ")
	err = in.launch(cmd)
	childEnd.Close()
	if err != nil {
		return err
	}

	ready.SetReadDeadline(time.Now().Add(startTime))
	defer context.AfterFunc(ctx, func() { ready.Close() })()
	switch _, err := ready.Read(make([]byte, 1)); {
	case err == nil || errors.Is(err, os.ErrDeadlineExceeded):
		in.say("STARTED")
		return nil
	case ctx.Err() != nil:
		return in.fail("interrupted; process %d is still starting.", cmd.Process.Pid)
	}
	cmd.Wait() // the pipe has closed, so the process is ending
	in.say("FAILED TO START")
	return errors.Join(fmt.Errorf("the server ended with %v; %s ends with:\n%s", cmd.ProcessState, in.outFile(), tail(in.outFile(), earlier)),
		in.removePID(cmd.Process.Pid))
}

// launch starts cmd and writes the pid file, unless that file names a running server.
// The lock on the file lets only one of several simultaneous calls start a process.
func (in *Instance) launch(cmd *exec.Cmd) error {
	file, err := openLocked(in.pidFile)
	if err == nil {
		defer file.Close()
	}
	if pid, _ := in.readPID(); isServer(pid) {
		return in.fail("already running as process %d.", pid)
	}
	if err != nil {
		in.say("FAILED TO WRITE PID")
		return err
	}
	if err := in.spawn(cmd); err != nil {
		in.say("SERVER DID NOT START")
		in.removePID(0)
		return err
	}
	if err := userdir.WriteFile(in.pidFile, []byte(strconv.Itoa(cmd.Process.Pid)), 0o644); err != nil {
		cmd.Process.Kill() // Stop could not find it
		cmd.Wait()
		in.say("FAILED TO WRITE PID")
		return err
	}
	return nil
}

func (in *Instance) spawn(cmd *exec.Cmd) error {
	out, err := create(in.outFile(), os.O_APPEND) // it may have the only record of audit events, or of a crash
	if err != nil {
		return err
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	return startDetached(cmd)
}

// Stop sends SIGTERM to the server that the pid file names, and waits for its end.
func (in *Instance) Stop(ctx context.Context) error {
	fmt.Fprint(in.out, "Stopping zookeeper ... ")
	pid, err := in.readPID()
	if errors.Is(err, os.ErrNotExist) {
		in.say("no zookeeper to stop (could not find file %s)", in.pidFile)
		return nil
	}
	if isServer(pid) {
		err = terminate(ctx, pid)
	}
	if err != nil {
		in.say("FAILED TO STOP")
		return err
	}
	in.say("STOPPED")
	return in.removePID(pid)
}

func terminate(ctx context.Context, pid int) error {
	p, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	defer p.Release()
	if err := p.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("process %d: %w", pid, err)
	}
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	for isServer(pid) {
		if ctx.Err() != nil {
			return fmt.Errorf("process %d still runs after SIGTERM", pid)
		}
		time.Sleep(pollTime)
	}
	return nil
}

// PrintCommand prints a line of shell that runs the server as Start does.
func (in *Instance) PrintCommand(program string) {
	quote := display.ShellQuoteAlways
	for _, name := range []string{"PADDOCK_SOURCED_DIR", "ZOO_DATADIR_AUTOCREATE_DISABLE", "JAVA_OPTS", "KAFKA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS"} {
		if value := os.Getenv(name); value != "" {
			fmt.Fprintf(in.out, "%s=%s ", name, quote(value))
		}
	}
	in.say("%s server %s >> %s 2>&1 < /dev/null", quote(program), quote(in.file), quote(in.outFile()))
}

// readPID returns 0 if the pid file holds no process id. It never returns a negative
// number, which would name a group of processes.
func (in *Instance) readPID() (int, error) {
	text, err := os.ReadFile(in.pidFile)
	if pid, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 31); err == nil {
		return int(pid), nil
	}
	return 0, err
}

// removePID removes the pid file, unless it names another process by now.
func (in *Instance) removePID(pid int) error {
	if now, _ := in.readPID(); now != pid || in.pidFile == os.DevNull {
		return nil
	}
	if err := userdir.Remove(in.pidFile); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (in *Instance) outFile() string {
	host, _ := os.Hostname()
	return filepath.Join(in.outDir, fmt.Sprintf("zookeeper-%s-server-%s.out", os.Getenv("USER"), cmp.Or(os.Getenv("HOSTNAME"), host)))
}

// create opens a file for writing. It creates the file and its directory if necessary.
func create(name string, flag int) (*os.File, error) {
	if err := userdir.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, err
	}
	return userdir.OpenFile(name, os.O_WRONLY|os.O_CREATE|flag, 0o644)
}

// tail returns the last five lines of a file that come after an offset.
func tail(name string, offset int64) string {
	file, err := os.Open(name)
	if err != nil {
		return err.Error()
	}
	defer file.Close()
	text, _ := io.ReadAll(io.NewSectionReader(file, offset, math.MaxInt64-offset))
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(len(lines)-5, 0):], "\n")
}
