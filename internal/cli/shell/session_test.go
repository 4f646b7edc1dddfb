// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// lines runs the commands of stdin and returns what they printed and the status.
func lines(t *testing.T, stdin string, options ...string) (stdout, stderr string, status int) {
	var out, err bytes.Buffer
	status = RunWith(t.Context(), dialerOf(t), options, strings.NewReader(stdin), &out, &err)
	return out.String(), err.String(), status
}

var zxid = regexp.MustCompile(`zxid: -?\d+`)

// What zkCli 3.9.5 says to the same lines, but for its greeting, the events of the
// session and the usage text.
func TestLines(t *testing.T) {
	addr := serverAddr(t)
	for _, tc := range []struct {
		in, stdout, stderr string
		status             int
	}{
		{"create /in x\nget /in\nquit\n", "x\n", "Created /in\n", 0},
		{"\ufeffget /in\n", "x\n", "", 0},
		{"get /in", "x\n", "", 0},
		{"get /in\r\n\r\n", "x\n", "", 0},
		{"# a comment\n   \nget /in\n", "x\n", "", 0},
		// The status is that of the last command, and quit is none.
		{"get /nope\n", "", "Node does not exist: /nope\n", 1},
		{"get /nope\nget /in\n", "x\n", "Node does not exist: /nope\n", 0},
		{"get /nope\nquit\n", "", "Node does not exist: /nope\n", 1},
		{"get /in\nquit now\nget /nope\n", "x\n", "", 0},
		{"nosuch\nquit\n", "", "Command not found: nosuch\n", 127},
		{"ls\n", "", "ls [-s] [-w] [-R] path\n", 1},
		// They share a session.
		{"create -e /eph\ngetEphemerals\n", "[/eph]\n", "Created /eph\n", 0},
		{"get /eph\n", "", "Node does not exist: /eph\n", 1},
		{"addauth digest joe:secret\nwhoami\n", "Auth scheme: User\ndigest: joe\nip: 127.0.0.1\n", "", 0},
		{"addauth digest joe:secret\nconnect\nwhoami\n", "Auth scheme: User\nip: 127.0.0.1\n", "", 0},
		{"get /in\nclose\nget /in\nconnect\nget /in\n", "x\nx\n", "Not connected\n", 0},
		{"create /in/a y\nconnect " + addr + "/in\nget /a\n", "y\n", "Created /in/a\n", 0},
		// No command waits for its event, which comes before the next answer.
		{"get -w /in\nset /in 2\nget /in\n", "x\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/in zxid: N\n2\n", "", 0},
		{"get /in true\nset /in 3\n", "2\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/in zxid: N\n",
			"'get path [watch]' has been deprecated. Please use 'get [-s] [-w] [-b] [-x] path' instead.\n", 0},
		{"addWatch -m persistent /in\nset /in 3\nremovewatches /in -p\nset /in 3\n",
			"\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/in zxid: N\n" +
				"\nWATCHER::\n\nWatchedEvent state:SyncConnected type:PersistentWatchRemoved path:/in zxid: N\n", "", 0},
		{"ls -R -w /in\ncreate /in/a/b\nset /in 3\n", "/in\n/in/a\n" +
			"\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeChildrenChanged path:/in/a zxid: N\n" +
			"\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDataChanged path:/in zxid: N\n", "Created /in/a/b\n", 0},
		{"removewatches /in\n", "", "KeeperErrorCode = No such watcher for /in\n", 1},
		{"printwatches off\nprintwatches\nget -w /in\nset /in 4\nget /in\n", "printwatches is off\n3\n4\n", "", 0},
	} {
		stdout, stderr, status := lines(t, tc.in, "-server", addr)
		stdout = zxid.ReplaceAllString(stdout, "zxid: N")
		if status == exitUnknown { // the usage text stands before
			stderr = stderr[strings.LastIndex(stderr, "Command not found"):]
		}
		if stdout != tc.stdout || stderr != tc.stderr || status != tc.status {
			t.Errorf("%q: status %d, stdout %q, stderr %q; want %d, %q, %q", tc.in, status, stdout, stderr, tc.status, tc.stdout, tc.stderr)
		}
	}
}

func TestRedoAndOldNames(t *testing.T) {
	addr := serverWith(t, "create /a x\ncreate /a/b")
	for _, tc := range []struct {
		in, stdout, stderr string // stdout is the start of it
		status             int
	}{
		{"get /a\nredo 0\n!!\n!1\nhistory", "x\nx\nx\nx\n0 - get /a\n1 - get /a\n2 - get /a\n3 - get /a\n4 - history\n", "", 0},
		{"!!\nredo 0", "", "Command index out of range\nNo redoing redos\n", 1},
		{"ls\nredo 0\nredo x", "", "ls [-s] [-w] [-R] path\nls [-s] [-w] [-R] path\nredo cmdno\n", 1},
		{"set /a !!\nget /a\nexit\nnosuch", "!!\n", "", 0},
		{"ls2 /a", "[b]\ncZxid = ", "'ls2' has been deprecated. Please use 'ls [-s] path' instead.\n", 0},
		{"rmr /a\nls /", "[zookeeper]\n", "The command 'rmr' has been deprecated. Please use 'deleteall' instead.\n", 0},
	} {
		stdout, stderr, status := lines(t, tc.in, "-server", addr)
		if !strings.HasPrefix(stdout, tc.stdout) || stderr != tc.stderr || status != tc.status {
			t.Errorf("%q: status %d, stdout %q, stderr %q", tc.in, status, stdout, stderr)
		}
	}
}

func TestQuotaUnderRepeatedChroot(t *testing.T) {
	server := serverWith(t, "create /app\ncreate /app/q\nsetquota -n 7 /app/q") + "/app"
	if stdout, stderr, _ := paddock(t, "-server", server+","+server, "listquota", "/q"); !strings.Contains(stdout, "count=7") {
		t.Errorf("stdout %q, stderr %q", stdout, stderr)
	}
}

func TestStopOnError(t *testing.T) {
	if stdout, _, status := lines(t, "help close\nnosuch\nversion", "-stop-on-error"); stdout != "close\n" || status != exitUnknown {
		t.Errorf("status %d, stdout %q", status, stdout)
	}
}

func TestSplitLine(t *testing.T) {
	for _, tc := range []struct {
		line string
		want []string
	}{
		{` create	/a "b c" 'd e' `, []string{"create", "/a", "b c", "d e"}},
		{`set /a ""`, []string{"set", "/a", ""}},
		{`set /a {"k":1}`, []string{"set", "/a", `{"k":1}`}},
		{`set /a {\"k\":1}`, []string{"set", "/a", `{"k":1}`}},
		{`set /a '{"k": 1}'`, []string{"set", "/a", `{"k": 1}`}},
		{`set /a a\tb\\c`, []string{"set", "/a", `atb\c`}},
		{`set /a it's`, []string{"set", "/a", "it's"}},
		{`set /a "it's here"`, []string{"set", "/a", "it's here"}},
		{`set /a "a b"c d`, []string{"set", "/a", "a b", "c", "d"}},
		{`set /a "not closed`, []string{"set", "/a", "not", "closed"}},
		{`set /a b\`, []string{"set", "/a", "b"}},
		{`set /a a!b`, []string{"set", "/a", "a!b"}},
		{`"`, nil},
		{"", nil},
	} {
		if got := splitLine(tc.line); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %q, want %q", tc.line, got, tc.want)
		}
	}
}

// Each command reports the missing connection.
func TestLinesWithoutServer(t *testing.T) {
	t.Parallel()
	none := noServer(t)
	for _, tc := range []struct {
		in      string
		refused int
		status  int
	}{
		{"ls /\nversion\n", 1, 0},
		{"ls /\nls /\n", 2, 1},
	} {
		stdout, stderr, status := lines(t, tc.in, "-server", none)
		if n := strings.Count(stderr, "connection refused"); n != tc.refused || status != tc.status {
			t.Errorf("%q: status %d, stdout %q, stderr %q", tc.in, status, stdout, stderr)
		}
	}
}

// An interrupt ends the wait for the next line.
func TestInterruptedLines(t *testing.T) {
	in, typing := io.Pipe()
	defer typing.Close()
	ctx, cancel := context.WithCancel(t.Context())
	out := &watchedBuffer{text: "CLI version", ready: make(chan struct{})}
	var errOut bytes.Buffer
	status := make(chan int)
	go func() { status <- Run(ctx, nil, in, out, &errOut) }()
	io.WriteString(typing, "version\n")
	<-out.ready
	cancel()
	if s := <-status; s != exitFailed || errOut.String() != "interrupted\n" {
		t.Errorf("status %d, %q", s, errOut.String())
	}
}

// Alone a watch that stays is watched until an interrupt.
func TestAddWatchAlone(t *testing.T) {
	addr := serverAddr(t)
	ctx, cancel := context.WithCancel(t.Context())
	out := &watchedBuffer{text: "NodeDataChanged path:/ ", ready: make(chan struct{})}
	var errOut bytes.Buffer
	status := make(chan int)
	go func() { status <- Run(ctx, []string{"-server", addr, "addWatch", "/"}, nil, out, &errOut) }()
	for seen := false; !seen; { // whether the watch is set shows only in what it sees
		if _, stderr, s := paddock(t, "-server", addr, "set", "/", "x"); s != 0 {
			t.Fatal(stderr)
		}
		select {
		case <-out.ready:
			seen = true
		default:
		}
	}
	cancel()
	if s := <-status; s != exitFailed || errOut.String() != "interrupted\n" {
		t.Errorf("status %d, %q", s, errOut.String())
	}
}

func TestManyWatches(t *testing.T) {
	out := &watchedBuffer{text: "path:/last", ready: make(chan struct{})}
	s := &shell{out: newOutput(out)}
	last, typed := make(chan zk.Event, 1), make(chan line)
	s.watches = append(make([]<-chan zk.Event, 1<<16), last)
	last <- zk.Event{Type: zk.EventDeleted, Path: "/last"}
	go func() {
		<-out.ready
		close(typed)
	}()
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	defer cancel()
	if l := s.next(ctx, typed); l.err != nil {
		t.Error("the event was not printed")
	}
}
