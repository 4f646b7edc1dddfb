// SPDX-License-Identifier: Apache-2.0

package netns

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

const insideVariable = "PADDOCK_OWN_NETWORK"

// Inside reports whether Rerun has started this process, and if so brings up its loopback interface.
func Inside(t *testing.T) bool {
	if os.Getenv(insideVariable) == "" {
		return false
	}
	if err := raiseLoopback(); err != nil {
		t.Fatal(err)
	}
	return true
}

// Rerun runs t again in a child process with a new network namespace and additional variables.
func Rerun(t *testing.T, env ...string) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var output strings.Builder
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := exec.CommandContext(t.Context(), program, "-test.run="+pattern)
	cmd.Env = append(append(cmd.Environ(), env...), insideVariable+"=1")
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	if err := cmd.Start(); err != nil {
		t.Skipf("needs network namespaces: %v", err)
	}
	err = cmd.Wait()
	// A system may grant the namespaces, and refuse every right in them.
	if strings.Contains(output.String(), noLoopback) {
		t.Skipf("needs network namespaces: %s", &output)
	}
	if err != nil || strings.Contains(output.String(), "no tests to run") {
		t.Fatalf("%v\n%s", err, &output)
	}
}

const noLoopback = "cannot raise the loopback interface"

func raiseLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return os.NewSyscallError(noLoopback, unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request))
}
