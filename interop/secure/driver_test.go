// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

// A client that has overlooked a frame notices it when the response to its next ping arrives. It pings when
// it has been idle for a third of its session timeout. No wait lasts that long, so a stall cannot end by
// itself, while a slow machine has plenty of time.
const (
	driverSession = 5 * time.Minute
	driverWait    = driverSession / 5
)

// A driver is a running program of drivers/, which lets a test use a client library. Its arguments are a
// connect string with a chroot, the session timeout in seconds, a trust store and a key store.
//
// It sends a request for each line of its input, without waiting, and prints a line for each response:
//
//	watch PATH      watching PATH     the znode need not exist
//	get PATH        read PATH DATA
//	set PATH DATA   wrote PATH
//
// It also prints "created PATH" or "changed PATH" for a watch event, and "connected SESSION" for each connection.
type driver struct {
	t       *testing.T
	input   io.Writer
	output  <-chan string // closed when the program ends
	session string        // the line for its first connection
}

// A library is a client library, with the command of its driver.
type library struct {
	name         string
	command      []string
	dropsWatches bool // at a disconnect
}

// buildDrivers returns the libraries that have a driver.
func buildDrivers(t *testing.T) []library {
	inC, inGo := filepath.Join(t.TempDir(), "c"), filepath.Join(t.TempDir(), "gozk")
	client := os.Getenv("C_CLIENT")
	run(t, "cc", "-Wall", "-Werror", "-DTHREADED", "-DHAVE_OPENSSL_H", "-isystem", client+"/include", "-o", inC,
		"drivers/driver.c", client+"/libzookeeper.a", "-lssl", "-lcrypto", "-lpthread", "-lm")
	run(t, "go", "build", "-C", "drivers/gozk", "-buildvcs=false", "-o", inGo)
	// Java would check the certificate against the name of 127.0.0.1, if that had one.
	noNames := "-Djdk.net.hosts.file=" + file(t, "hosts", "")
	inJava := java("PROBE_CLASSPATH", noNames, "-Dlogback.configurationFile=drivers/logback.xml", "Driver")
	return []library{
		{name: "C", command: []string{inC}},
		{name: "kazoo", command: []string{"/usr/bin/python3", "drivers/driver.py"}, dropsWatches: true},
		{name: "Java", command: inJava},
		{name: "go-zookeeper", command: []string{inGo}},
	}
}

// startDriver starts a library's driver, and waits until it has a session. The end of the test kills it.
func startDriver(t *testing.T, lib library, connectString, trusted, keys string) *driver {
	argv := slices.Concat(lib.command, []string{connectString, fmt.Sprint(driverSession.Seconds()), trusted, keys})
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	var stderr servertest.Log
	cmd.Stderr = &stderr
	stdin, err := cmd.StdinPipe()
	must(t, err)
	stdout, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Wait()
		if t.Failed() {
			t.Logf("log of the driver:\n%s", &stderr)
		}
	})

	output := make(chan string)
	go func() {
		defer close(output)
		lines := bufio.NewScanner(stdout)
		lines.Buffer(nil, 2<<20)
		for lines.Scan() {
			select {
			case output <- lines.Text():
			case <-t.Context().Done():
			}
		}
	}()
	d := &driver{t: t, input: stdin, output: output}
	d.session = d.next(time.After(patience), "a session")
	if !strings.HasPrefix(d.session, "connected ") {
		t.Fatalf("got %q, want a session", d.session)
	}
	return d
}

// send passes requests to the driver. It does not wait, because the driver may need its output read first.
// If the driver has ended, expect reports that.
func (d *driver) send(requests ...string) {
	go io.WriteString(d.input, strings.Join(requests, "\n")+"\n")
}

// expect waits until the driver has printed exactly these lines, in any order.
func (d *driver) expect(lines ...string) {
	d.t.Helper()
	deadline := time.After(driverWait)
	missing := slices.Clone(lines)
	for len(missing) > 0 {
		what := fmt.Sprintf("%d of %d lines, such as %.80q", len(missing), len(lines), missing[0])
		line := d.next(deadline, what)
		i := slices.Index(missing, line)
		if i < 0 {
			d.t.Fatalf("got %.80q, want %s", line, what)
		}
		missing = slices.Delete(missing, i, i+1)
	}
}

func (d *driver) next(deadline <-chan time.Time, what string) string {
	d.t.Helper()
	select {
	case line, ok := <-d.output:
		if !ok {
			d.t.Fatalf("the driver ended, and the test still needs %s", what)
		}
		return line
	case <-deadline:
		d.t.Fatalf("the client has stalled, and the test still needs %s", what)
		return ""
	}
}
