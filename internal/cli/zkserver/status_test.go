// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/ops/probe/words"
)

// lookUp runs Status for a server 1 that does not serve.
func lookUp(t *testing.T, static, dynamic string) (printed, addr string, secure bool) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"zoo.cfg": "dataDir=.\n" + static, "dynamic": dynamic, "myid": "1\n"} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	in, err := Open("zoo.cfg", &out)
	if err != nil {
		t.Fatal(err)
	}
	err = in.Status(func(a string, s bool) words.Srvr {
		addr, secure = a, s
		return words.Srvr{}
	})
	if !errors.Is(err, ErrReported) {
		t.Errorf("Status: %v", err)
	}
	return out.String(), addr, secure
}

// The recording is of zkServer.sh of Apache ZooKeeper 3.9.5.
func TestRecordedPortLookup(t *testing.T) {
	text, err := os.ReadFile("testdata/zkServer-status-port-lookup.txt")
	cases := regexp.MustCompile(`### \S+ (.*)\n(?:dynamic file: (.*)\n)?((?s).*?)exit status: 1`).FindAllStringSubmatch(string(text), -1)
	if len(cases) != 7 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	for _, c := range cases[:6] { // in the last, Apache's script misreads the blanks around "="
		static := regexp.MustCompile(`/etc/\S+`).ReplaceAllString(strings.ReplaceAll(c[1], " ", "\n"), "dynamic")
		if got, _, _ := lookUp(t, static, c[2]); got != c[3] {
			t.Errorf("%s:\n%swant\n%s", c[1], got, c[3])
		}
	}
}

func TestAddressOfStatus(t *testing.T) {
	for _, tt := range []struct {
		static, addr string
		secure       bool
	}{
		{"clientPort = 5 \r\nsecureClientPort=6", "localhost:5", false},
		{"clientPort: 5\nclientPortAddress=[::1]", "[::1]:5", false},
		{"clientPort=0\nsecureClientPort=6\nsecureClientPortAddress=a", "a:6", true},
		{"server.1=a:1:2;[::1]:5;6", "[::1]:5", false},
		{"server.1=a:1:2;;b:6", "b:6", true},
	} {
		if _, addr, secure := lookUp(t, tt.static, ""); addr != tt.addr || secure != tt.secure {
			t.Errorf("%q: %s, TLS %t", tt.static, addr, secure)
		}
	}
}
