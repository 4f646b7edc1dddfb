// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/sys/buildinfo"
	"paddock/internal/sys/supervise"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// serverAddr returns a fresh server, or ZK_TEST_SERVER to compare with another implementation.
// So its tests use real sockets. Tests of ensembles and of timeouts run in a Bubble.
func serverAddr(t *testing.T, opts ...zktest.Option) string {
	if addr := os.Getenv("ZK_TEST_SERVER"); addr != "" {
		return addr
	}
	return zktest.Start(t, opts...).Addr()
}

var rewrite = flag.Bool("rewrite", false, "write what the commands print into testdata")

// With this variable the test binary is the shell. It handles signals as cmd/paddock does.
const beShell = "PADDOCK_TEST_SHELL"

func TestMain(m *testing.M) {
	testutil.UnsetConnectionVariables()
	supervise.Main()
	time.Local = time.UTC
	if os.Getenv("PADDOCK_TIMED") == "" {
		releaseWait = servertest.Patience // a stall of the machine would cause a warning
	}
	if args, ok := os.LookupEnv(beShell); ok {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
		status := Run(ctx, split(args), os.Stdin, os.Stdout, os.Stderr)
		stop()
		os.Exit(status)
	}
	os.Exit(m.Run())
}

// dialerOf returns the network of a test in a Bubble. Outside it returns nil, and the shell dials by itself.
func dialerOf(t *testing.T) zk.Dialer {
	if n := testnet.Of(t); n != nil {
		return n.Dial
	}
	return nil
}

// noServer returns an address of the test at which nothing listens.
func noServer(t *testing.T) string { return fmt.Sprint("127.0.0.1:", testport.Free(t)) }

// paddock runs one command line and returns what it printed and its status.
func paddock(t *testing.T, args ...string) (stdout, stderr string, status int) {
	return lines(t, "", args...)
}

// Each script is run on a fresh server. Lines with '$' are commands; stdout
// follows, then stderr behind "! ", then a status that is not 0. Dates are
// masked, zxids are not: each command's session takes two of its own.
func TestScripts(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(scripts) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, script := range scripts {
		t.Run(filepath.Base(script), func(t *testing.T) {
			t.Parallel()
			addr := serverAddr(t)
			want, err := os.ReadFile(script)
			if err != nil {
				t.Fatal(err)
			}
			var got strings.Builder
			for line := range strings.Lines(string(want)) {
				command, ok := strings.CutPrefix(line, "$ ")
				if !ok {
					continue
				}
				got.WriteString(line)
				args := append([]string{"-server", addr}, split(strings.ReplaceAll(strings.TrimSpace(command), "CHROOT", addr))...)
				stdout, stderr, status := paddock(t, args...)
				got.WriteString(mask(stdout, addr))
				for l := range strings.Lines(mask(stderr, addr)) {
					got.WriteString("! " + l)
				}
				if status != 0 {
					fmt.Fprintf(&got, "[%d]\n", status)
				}
			}
			if *rewrite {
				if err := os.WriteFile(script, []byte(got.String()), 0o666); err != nil {
					t.Fatal(err)
				}
				return
			}
			diff(t, got.String(), string(want))
		})
	}
}

// diff shows the first lines in which two texts differ, with their command.
func diff(t *testing.T, got, want string) {
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	command := ""
	for i := range max(len(g), len(w)) {
		a, b := at(g, i), at(w, i)
		if strings.HasPrefix(b, "$ ") {
			command = b
		}
		if a != b {
			t.Fatalf("%s\ngot  %s\nwant %s", command, strings.Join(g[min(i, len(g)):min(i+3, len(g))], "\n     "), strings.Join(w[i:min(i+3, len(w))], "\n     "))
		}
	}
}

func at(lines []string, i int) string {
	if i < len(lines) {
		return lines[i]
	}
	return "(end)"
}

var date = regexp.MustCompile(`[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d UTC 2\d{3}`)

func mask(s, addr string) string {
	return strings.ReplaceAll(date.ReplaceAllString(s, "DATE"), addr, "SERVER")
}

// split takes a line apart at spaces that are not between double quotes.
func split(line string) (words []string) {
	for i, part := range strings.Split(line, `"`) {
		if i%2 == 1 {
			words = append(words, part)
		} else {
			words = append(words, strings.Fields(part)...)
		}
	}
	return words
}

func TestWithoutServer(t *testing.T) {
	t.Parallel()
	none := noServer(t)
	cases := []struct {
		args           string
		status         int
		stdout, stderr string // parts of them
	}{
		{"", 2, "", "usage: paddock cli"},
		{"-h", 0, "usage: paddock cli", ""},
		{"help", 0, "\tls [-s] [-w] [-R] path\n", ""},
		{"help ls", 0, "ls [-s] [-w] [-R] path\n", "Lists the children"},
		{"create -?", 0, "create [-s] [-e] [-c] [-t ttl] path", "`-e` ephemeral"},
		{"rm /a", 127, "", "Command not found: rm\n`delete PATH` deletes"},
		{"getacl /a", 127, "", "spelt `getAcl`"},
		{"version", 0, "paddock CLI version: " + buildinfo.Version + "\n", ""},
		{"version x", 1, "", "version\n"},
		{"nosuch", 127, "", "Command not found: nosuch\n"},
		{"-server", 2, "", "flag needs an argument: -server"},
		{"-server " + none + " ls /", 1, "", "connection refused"},
		{"-server " + none + " ls", 1, "", "ls [-s] [-w] [-R] path\n"},
		{"-server " + none + " create -c -s /a", 1, "", "-c cannot be combined"},
	}
	for _, tc := range cases {
		stdout, stderr, status := paddock(t, split(tc.args)...)
		if status != tc.status || !strings.Contains(stdout, tc.stdout) || !strings.Contains(stderr, tc.stderr) ||
			tc.stdout == "" && stdout != "" || tc.stderr == "" && stderr != "" {
			t.Errorf("%q: status %d, stdout %q, stderr %q", tc.args, status, stdout, stderr)
		}
	}
}

// full is a disk without space.
type full struct{}

func (full) Write([]byte) (int, error) { return 0, errors.New("no space left") }

// A command fails if its output cannot be written.
func TestOutputNotWritten(t *testing.T) {
	addr := serverAddr(t)
	for _, command := range []string{"get /zookeeper", "ls /", "ls -R /", "stat /", "version", "help"} {
		var stderr bytes.Buffer
		status := Run(t.Context(), append([]string{"-server", addr}, split(command)...), nil, full{}, &stderr)
		if status != exitFailed || stderr.String() != "no space left\n" {
			t.Errorf("%s: status %d, stderr %q", command, status, stderr.String())
		}
	}
}

func TestParseArgs(t *testing.T) {
	cases := []struct{ spec, args, values, words, err string }{
		{"swR", "/a -s -R", "R= s=", "/a", ""},
		{"swR", "-sR /a", "R= s=", "/a", ""},
		{"sv:b", "-sv0 /a x", "s= v=0", "/a x", ""},
		{"sv:b", "-v-1 -bs /a x", "b= s= v=-1", "/a x", ""},
		{"sv:b", "/a x -sv 3", "s= v=3", "/a x", ""},
		{"v:", "/a -5 - -- -v", "", "/a -5 - -v", ""},
		{"swR", "-sz /a", "", "", "Unrecognized option: -sz"},
		{"swR", "--s /a", "", "", "Unrecognized option: --s"},
		{"sv:", "-s: /a", "", "", "Unrecognized option: -s:"},
		{"b:", "/a -batch 3", "", "", "Unrecognized option: -batch"},
		{"sv:", "/a -sv", "", "", "Missing argument for option: v"},
	}
	for _, tc := range cases {
		a, err := parseArgs(tc.spec, split(tc.args))
		if err != nil || tc.err != "" {
			if err == nil || err.Error() != tc.err {
				t.Errorf("%q: error %v, want %q", tc.args, err, tc.err)
			}
			continue
		}
		var values []string
		for letter, v := range a.values {
			values = append(values, string(rune(letter))+"="+v)
		}
		slices.Sort(values)
		if got := strings.Join(values, " "); got != tc.values || strings.Join(a.words, " ") != tc.words {
			t.Errorf("%q: options %q, words %q", tc.args, got, a.words)
		}
	}
}

// A command with -w stays for the event.
func TestWatching(t *testing.T) {
	addr := serverAddr(t)
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	defer cancel()
	c, err := zk.Connect(ctx, addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Create(ctx, "/watched", []byte("v"), zk.OpenACL, 0); err != nil {
		t.Fatal(err)
	}
	cases := []struct {
		args, first, event string
		change             func() error
	}{
		{"get -w /watched", "v\n", "NodeDataChanged path:/watched", func() error { _, err := c.Set(ctx, "/watched", nil, -1); return err }},
		{"ls -w /watched", "[]\n", "NodeChildrenChanged path:/watched", func() error { _, err := c.Create(ctx, "/watched/a", nil, zk.OpenACL, 0); return err }},
		{"stat -w /none", "", "NodeCreated path:/none", func() error { _, err := c.Create(ctx, "/none", nil, zk.OpenACL, 0); return err }},
	}
	for _, tc := range cases {
		out := &watchedBuffer{text: "\n", ready: make(chan struct{})}
		var errOut bytes.Buffer
		status := make(chan int)
		go func() {
			words := append([]string{"-server", addr}, split(tc.args)...)
			if tc.first == "" { // what it prints first goes to stderr
				status <- Run(ctx, words, nil, &errOut, out)
				return
			}
			status <- Run(ctx, words, nil, out, &errOut)
		}()
		<-out.ready
		if err := tc.change(); err != nil {
			t.Fatal(err)
		}
		if s := <-status; s != 0 {
			t.Errorf("%s: status %d", tc.args, s)
		}
		all := out.String() + errOut.String()
		if !strings.HasPrefix(out.String(), tc.first) ||
			!strings.Contains(all, "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:"+tc.event+" zxid: ") {
			t.Errorf("%s: %q", tc.args, all)
		}
	}

	ctx, cancel = context.WithCancel(ctx)
	out := &watchedBuffer{text: "\n", ready: make(chan struct{})}
	var errOut bytes.Buffer
	status := make(chan int)
	go func() { status <- Run(ctx, []string{"-server", addr, "get", "-w", "/watched"}, nil, out, &errOut) }()
	<-out.ready
	cancel()
	if s := <-status; s != 1 || errOut.String() != "interrupted\n" {
		t.Errorf("interrupted: status %d, %q", s, errOut.String())
	}
}

// watchedBuffer is a buffer that signals once it contains text.
type watchedBuffer struct {
	bytes.Buffer
	text      string
	ready     chan struct{}
	signalled bool
}

func (s *watchedBuffer) Write(b []byte) (int, error) {
	n, err := s.Buffer.Write(b)
	if !s.signalled && strings.Contains(s.String(), s.text) {
		s.signalled = true
		close(s.ready)
	}
	return n, err
}
