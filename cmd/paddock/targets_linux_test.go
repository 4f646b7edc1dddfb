// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/creack/pty"

	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
)

// serveMarked starts a server that a command's output identifies: its client port is also the value of /port,
// and of a deleted /config. file is "" for a plain server.
func (h *testHost) serveMarked(file string, port, adminPort int) *process.Process {
	var p *process.Process
	if file == "" {
		p, _ = h.start("server")
	} else {
		const keys = "dataDir=@/data%d clientPort=%[1]d admin.serverPort=%d admin.enableServer=%t"
		p, _ = h.serve(file, fmt.Sprintf(keys, port, adminPort, adminPort != 0))
	}
	h.want(fmt.Sprintf("cli -server localhost:%d create /port %[1]d", port), 0)
	h.createAndDelete(fmt.Sprint("-server localhost:", port), fmt.Sprint(port))
	return p
}

// targetProbes are commands without a target. Each pattern finds the port of the server that the command used.
var targetProbes = []struct{ line, pattern string }{
	{"cli get /port", `^(\d+)\n`},
	{"status --timeout 60s", `:(\d+) +ready`},
	{"get /port", `(?m)^(\d+)$`},
	{"doctor --skip disk,clock --timeout 60s --json", `"address":"[^"]*:(\d+)","state":"standalone"`},
	{"admin settings clientPort", `clientPort=(\d+)`},
	{undoConfig + " -n", `written to \S+:(\d+)`},
	{"restore --path /config --at 0x5 -n", `written to \S+:(\d+)`},
}

// targets returns the port that each of targetProbes uses, then those of backup and the console. "-" is none.
func (h *testHost) targets() string {
	var ports []string
	add := func(pattern, out string) {
		h.t.Log(out)
		port := "-"
		if m := regexp.MustCompile(pattern).FindStringSubmatch(out); m != nil {
			port = m[1]
		}
		ports = append(ports, port)
	}
	run := func(line string) string {
		out, _ := h.command(line).CombinedOutput()
		return string(out)
	}
	for _, probe := range targetProbes {
		add(probe.pattern, run(probe.line))
	}
	run("backup @/copy")
	add(`^(\d+)\n?$`, run("get /port --from @/copy"))
	add(`"text":"(\d+)"`, h.askConsole("", "GET", "znode?path=/port"))
	return strings.Join(ports, " ")
}

// askConsole starts a console for one request. It returns the response, or the output of a console that exits.
func (h *testHost) askConsole(flags, method, route string) string {
	const token = "a-token-for-this-test"
	h.write("@/token", token)
	if !strings.Contains(flags, "--no-login") {
		flags += " --token-file @/token"
	}
	cmd, log := h.command("console "+flags), new(servertest.Log)
	cmd.Stdout, cmd.Stderr = log, log
	must(h.t, cmd.Start())
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	defer func() {
		cmd.Process.Kill()
		<-exited
	}()
	servertest.Await(h.t, "the console", func() bool { return len(exited)+len(log.Lines(":9998")) > 0 })
	if len(exited) > 0 {
		return log.String()
	}
	req, err := http.NewRequest(method, "http://127.0.0.1:9998/api/v1/"+route, nil)
	must(h.t, err)
	if !strings.Contains(flags, "--no-login") {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	must(h.t, err)
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	return res.Status + " " + string(body)
}

func TestTargets(t *testing.T) {
	t.Parallel()
	servers := map[string]func(*testHost){
		"plain":        func(h *testHost) { h.serveMarked("", 2181, 8080) },
		"stopped":      func(h *testHost) { h.serveMarked("", 2181, 8080).Stop(h.t, syscall.SIGTERM) },
		"unlisted2181": func(h *testHost) { h.serveMarked("@/unlisted.cfg", 2181, 8080) },
		"package2181":  func(h *testHost) { h.serveMarked(packageConfig, 2181, 8082) },
		"package2182":  func(h *testHost) { h.serveMarked(packageConfig, 2182, 8082) },
		"remote2184":   func(h *testHost) { h.serveMarked("@/remote.cfg", 2184, 0) },
		"debian2183":   func(h *testHost) { h.serveMarked(debianConfig, 2183, 8083) },
	}
	for _, tt := range []struct{ want, servers, variable string }{
		// cli, status, get, doctor, admin, undo, restore --path, backup, console
		{"2181 2181 2181 2181 2181 2181 2181 2181 2181", "plain", ""},
		{"-    -    2181 -    -    -    -    2181 -   ", "stopped", ""},
		{"2181 2181 -    2181 2181 -    -    -    2181", "unlisted2181", ""},
		{"2181 2181 2181 2181 2181 2181 2181 2181 2181", "package2181", ""},
		{"-    -    2182 2182 2182 2182 2182 2182 2182", "package2182", ""},
		{"2181 2181 2181 2181 2181 2181 2181 2181 2181", "plain package2182", ""},
		{"-    -    -    -    -    -    -    -    -   ", "stopped package2182", ""},
		{"2181 2181 -    2181 2181 -    -    -    2181", "unlisted2181 package2182", ""},
		{"-    -    -    -    -    -    -    -    -   ", "package2182 debian2183", ""},
		{"2181 2181 2181 2181 2181 2181 2181 2181 2181", "plain package2182", "localhost"},
		{"2182 2182 2182 2182 2182 2182 2182 2182 2182", "plain package2182", "127.0.0.1:1,localhost:2182"},
		{"2183 2183 2183 2183 2183 2183 2183 2183 2183", "package2182 debian2183", "localhost:2183"},
		{"2184 2184 -    2184 -    -    -    -    2184", "plain remote2184", "localhost:2184"},
		{"2181 2181 -    2181 2181 -    -    -    2181", "unlisted2181 package2182", "localhost:2181"},
		{"-    -    -    -    -    -    -    -    -   ", "plain", "192.0.2.1:2181"}, // the test's network has no route
		{"-    2182 -    2182 2182 -    -    2182 -   ", "package2182", "localhost:2182/chroot"},
	} {
		t.Run(tt.servers+" "+strings.ReplaceAll(tt.variable, "/", ""), func(t *testing.T) {
			t.Parallel()
			onTestHost(t, func(h *testHost) {
				for name := range strings.FieldsSeq(tt.servers) {
					servers[name](h)
				}
				h.setenv("PADDOCK_SERVER=" + tt.variable)
				if got, want := h.targets(), strings.Join(strings.Fields(tt.want), " "); got != want {
					t.Errorf("got ports %s, want %s", got, want)
				}
			})
		})
	}
}

// An ssh tunnel takes ::1 beside a server that listens only on 127.0.0.1.
func TestLocalhostLeadsToOneServer(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		needIPv6(t)
		h.start("server")
		var tunneled atomic.Int32
		for _, addr := range []string{"[::1]:2181", "[::1]:8080"} {
			tunnel, err := net.Listen("tcp", addr)
			must(t, err)
			defer tunnel.Close()
			go func() {
				for c, err := tunnel.Accept(); err == nil; c, err = tunnel.Accept() {
					tunneled.Add(1)
					c.Close()
				}
			}()
		}
		h.write("@/hosts", "::1 localhost\n127.0.0.1 localhost\n")
		lines := "4lw srvr localhost\nadmin settings --admin localhost:8080\ndoctor --skip disk,clock localhost:2181\n"
		for line := range strings.Lines(lines + strings.Repeat("cli ls /\n", 10)) {
			cmd := h.command(line)
			cmd.Args = append([]string{"sh", "-c", `mount -n --bind hosts /etc/hosts && exec "$0" "$@"`}, cmd.Args...)
			cmd.Path, cmd.Err = exec.LookPath("sh")
			cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
			out, err := cmd.CombinedOutput()
			if err != nil || tunneled.Load() > 0 {
				t.Fatalf("%s%v, with %d connections to the tunnel:\n%s", line, err, tunneled.Load(), out)
			}
		}
	})
}

func TestRestoreToAnotherEnsembleAsksOnATerminal(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		h.serveMarked("", 2181, 8080)
		h.serveMarked(packageConfig, 2182, 8082)
		onTerminal := func(line, input string, status int) string {
			cmd := h.command(line)
			screen, err := pty.Start(cmd)
			must(t, err)
			defer screen.Close()
			_, err = io.WriteString(screen, input)
			must(t, err)
			out, _ := io.ReadAll(screen) // Linux reports the end as EIO
			if cmd.Wait(); cmd.ProcessState.ExitCode() != status {
				t.Errorf("%s: %v:\n%s", line, cmd.ProcessState, out)
			}
			return string(out)
		}
		const restore = "restore --from " + packageConfig + " --admin localhost:"
		if out := onTerminal(restore+"8080", "n\n", 1); !strings.Contains(out, "Continue?") {
			t.Errorf("no question:\n%s", out)
		}
		h.want("cli get /port", 0, "2181")
		onTerminal(restore+"8082", "n\n", 0)
		h.want(restore+"8080", 1, "another ensemble", "--force")
		h.want("cli get /port", 0, "2181")
		h.want(restore+"8080 --force", 0, "another ensemble", "replaces ALL data at localhost:8080")
		h.want("cli get /port", 0, "2182")
	})
}
