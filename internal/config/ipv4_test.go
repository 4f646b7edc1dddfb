// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/sock"
	"paddock/internal/sys/vfs"
)

const preferIPv4 = "-Djava.net.preferIPv4Stack"

func TestPreferIPv4Values(t *testing.T) {
	for flags, want := range map[string]bool{
		"":                    false,
		preferIPv4 + "=true":  true,
		preferIPv4 + "=TRUE":  true,
		preferIPv4 + "=false": false,
		preferIPv4 + "=yes":   false,
		preferIPv4 + "=":      false,
		preferIPv4:            false,
		preferIPv4 + "=true " + preferIPv4 + "=false": false,
	} {
		for _, variable := range commandLine {
			c, _, err := load(t, "clientPort=2181\n", env(variable, flags))
			if err != nil || c.IPv4Only != want || len(c.Warnings) > 0 {
				t.Errorf("%s=%s: IPv4Only is %t, error %v, warnings %q", variable, flags, c.IPv4Only, err, c.Warnings)
			}
		}
	}
}

// ipv4Member returns the source of server 1 with the flag. lines are separated by spaces.
func ipv4Member(t *testing.T, lines string) Source {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "myid"), "1\n")
	lines = "initLimit=5 syncLimit=5 ssl.keyStore.location=key.pem server.2=[2001:db8::2]:1:2 " + lines
	text := "dataDir=" + filepath.ToSlash(dir) + "\n" + strings.ReplaceAll(lines, " ", "\n")
	src := Source{File: write(t, filepath.Join(dir, "zoo.cfg"), text)}
	env("JVMFLAGS", preferIPv4+"=true")(&src)
	return src
}

func TestExplicitIPv6WinsOverPreferIPv4(t *testing.T) {
	const ports = " clientPort=2181 secureClientPort=2281"
	const ipv6Hosts = ports + " clientPortAddress=:: secureClientPortAddress=[::]"
	for name, tc := range map[string]struct {
		lines, network string
		ignored        bool
	}{
		"no host":                {"server.1=a:1:2" + ports, "tcp4", false},
		"no host in the line":    {"server.1=a:1:2;2181;2281", "tcp4", false},
		"own IPv4 wildcard":      {"server.1=0.0.0.0:1:2;2181;2281", "tcp4", false},
		"keys":                   {"server.1=a:1:2" + ipv6Hosts, "tcp", false},
		"keys and ports in line": {"server.1=a:1:2;2181;2281" + ipv6Hosts, "tcp", false},
		"line":                   {"server.1=a:1:2;[::]:2181;[0:0:0:0:0:0:0:0]:2281", "tcp", false},
		"own IPv6 address":       {"server.1=[2001:db8::1]:1:2;2181;2281", "tcp", true},
		"own IPv6 wildcard":      {"server.1=[::]:1:2" + ports, "tcp", true},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := Load(ipv4Member(t, tc.lines))
			if err != nil {
				t.Fatal(err)
			}
			for _, addr := range []string{c.ClientAddr, c.Secure.Addr} {
				if got := sock.ListenNetwork(addr, c.IPv4Only); got != tc.network {
					t.Errorf("%s listens on %s, want %s", addr, got, tc.network)
				}
			}
			warned := strings.Contains(strings.Join(c.Warnings, "\n"), preferIPv4+" is ignored")
			if warned != tc.ignored || c.IPv4Only == tc.ignored {
				t.Errorf("IPv4Only is %t, with the warnings %q", c.IPv4Only, c.Warnings)
			}
		})
	}
}

// A reconfig that removes the client address from the server line moves it to the main file.
func TestIPv6WildcardReturnsToTheMainFile(t *testing.T) {
	src := ipv4Member(t, "reconfigEnabled=true server.1=a:1:2;[::]:2181")
	c, err1 := Load(src)
	next, err2 := quorum.Parse("server.1=a:1:2\nserver.2=b:1:2\nversion=1")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	if err := NewDynamic(c, vfs.OS).Committed(next); err != nil {
		t.Fatal(err)
	}
	c, err := Load(src)
	if err != nil || sock.ListenNetwork(c.ClientAddr, c.IPv4Only) != "tcp" {
		t.Errorf("the client address is %q, error %v", c.ClientAddr, err)
	}
}
