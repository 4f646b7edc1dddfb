// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"bufio"
	"net"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/creack/pty"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
)

func TestDoctor(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	settings := ca.Keys("ssl.", ca.Issue("server", certtest.Expires(time.Now().Add(time.Hour))))
	settings["client.portUnification"], settings["4lw.commands.whitelist"] = "true", ""
	s := servertest.Start(t, servertest.Options{Settings: settings, Hooks: server.Options{Security: seclibs.Libraries{}}})
	keys := "--tls-keystore=" + ca.Issue("operator").KeyStore(certtest.PEM)
	for _, tt := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"no finding", []string{s.Addr()}, 0, `standalone\n(not checked .*\n)+0 errors, 0 warnings\n$`},
		{"TLS", []string{keys, "--tls-truststore", ca.TrustStore(certtest.PEM), s.Addr()}, 1, `standalone\nwarning \[certificates\]`},
		{"JSON", []string{"--json", "--skip=disk", s.ConfigFile()}, 1, `"findings":\[\{"level":"warning","check":"certificates"`},
		{"no such file", []string{"conf/zoo.cfg"}, 2, `no such file`},
		{"directory", []string{s.DataDir}, 2, `is a directory: name a zoo.cfg`},
		{"no such check", []string{"--skip=teeth", s.Addr()}, 2, `"teeth" is not one of config, `},
		{"bad timeout", []string{"--timeout=0", s.Addr()}, 2, `must be positive`},
	} {
		cmd := paddock(append([]string{"doctor", "--timeout=40s"}, tt.args...)...)
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != tt.code || !regexp.MustCompile(tt.want).Match(out) {
			t.Errorf("%s: status %d and %q, want %d and %q", tt.name, code, out, tt.code, tt.want)
		}
	}
}

func TestDoctorShowsProgressUntilInterrupted(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	screen, terminal, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	cmd := paddock("doctor", "--timeout=2m", silent.Addr().String())
	cmd.Stderr = terminal
	p, err := process.Start(cmd)
	if terminal.Close(); err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	if shown, err := bufio.NewReader(screen).ReadString('['); shown != "\rasking [" {
		t.Fatalf("the terminal shows %q, %v", shown, err)
	}
	if status := p.Stop(t, os.Interrupt); status != 130 {
		t.Errorf("exit status %d", status)
	}
}
