// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/servertest"
	"paddock/zk"
	"paddock/zktest"
)

// succeed runs a command that must not fail, and returns its stdout.
func succeed(t *testing.T, addr string, words ...string) string {
	t.Helper()
	stdout, stderr, status := paddock(t, append([]string{"-server", addr}, words...)...)
	if status != exitOK {
		t.Fatalf("%q: status %d, %s", words, status, stderr)
	}
	return stdout
}

func TestExportBetweenEnsembles(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		from, to := zktest.Ensemble(t, 3).Addr(), zktest.Ensemble(t, 3).Addr()
		succeed(t, from, "import", "testdata/app.json")
		if _, stderr, status := lines(t, succeed(t, from, "export", "/"), "-server", to, "import", "-"); status != exitOK {
			t.Fatal(stderr)
		}
		file := filepath.Join(t.TempDir(), "app.json")
		succeed(t, to, "export", "/app", file)
		succeed(t, to, "export", "-n", "/app/db", file)
		if _, _, status := paddock(t, "-server", to, "export", "--zkui", "/app", file); status != exitFailed {
			t.Errorf("binary data for zkui: status %d", status)
		}
		got, _ := os.ReadFile(file)
		want, _ := os.ReadFile("testdata/app.json")
		diff(t, string(got), string(want))
		if info, _ := os.Stat(file); runtime.GOOS != "windows" && info.Mode() != 0o600 {
			t.Errorf("mode %v", info.Mode())
		}
	})
}

func TestSubtreeWithEphemeral(t *testing.T) {
	addr := serverAddr(t)
	succeed(t, addr, "create", "/a")
	for command, want := range map[string]string{
		"tree /a":                     `└── e \(ephemeral\)`,
		"tree /a --json":              `(?m)^{"depth":1,"path":"/a/e","stat":{.*}}$`,
		"find -type ephemeral --json": `^{"depth":2,"path":"/a/e","stat":{.*}}\n$`,
		"cp /a /b":                    "left out: 1, first /a/e\n1 created",
		"cp /a/e /c":                  "cannot be copied",
		"cp -f /a /a/e":               "when its owner's session ends",
		"mv /a /c":                    "cannot move /a/e",
		"import -":                    "Specify a file",
	} {
		var out strings.Builder
		Run(t.Context(), []string{"-server", addr}, strings.NewReader("create -e /a/e\n"+command), &out, &out)
		if !regexp.MustCompile(want).MatchString(strings.TrimPrefix(out.String(), "Created /a/e\n")) {
			t.Errorf("%s: got %q, want %q", command, &out, want)
		}
	}
}

// The list exceeds zk.DefaultMaxReply. With the long names, 1000 deletions also exceed jute.maxbuffer.
func TestManyChildren(t *testing.T) {
	t.Parallel()
	t.Run("long names", func(t *testing.T) {
		if testing.Short() {
			t.Skip("slow with the race detector")
		}
		manyChildren(t, 2100, 8000)
	})
	t.Run("million", func(t *testing.T) {
		if os.Getenv("PADDOCK_MILLION") == "" {
			t.Skip("set PADDOCK_MILLION=1")
		}
		manyChildren(t, 1_000_000, 16)
	})
}

func manyChildren(t *testing.T, n, width int) {
	addr := serverAddr(t)
	succeed(t, addr, "create", "/big")
	c, err := zk.Connect(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("%0*d", width, i)
	}
	for batch := range slices.Chunk(names, min(1000, subtree.MaxRequest/(width+100))) {
		var ops []zk.Op
		for _, name := range batch {
			ops = append(ops, zk.CreateOp("/big/"+name, nil, zk.OpenACL, 0))
		}
		if _, err := c.Multi(t.Context(), ops...); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct{ command, want string }{
		{"ls /big", "[" + strings.Join(names, ", ") + "]\n"},
		{"tree /big", "/big\n├── " + strings.Join(names[:n-1], "\n├── ") + "\n└── " + names[n-1] + "\n"},
		{"deleteall /big", ""},
		{"find -maxdepth 1 -name big", ""},
	} {
		t.Run(tc.command, func(t *testing.T) {
			if got := succeed(t, addr, split(tc.command)...); got != tc.want {
				t.Errorf("got %d bytes, want %d: %.80q", len(got), len(tc.want), got)
			}
		})
	}
}

// background is a running command. Its stdout and stderr share a log.
type background struct {
	t         *testing.T
	log       servertest.Log
	status    chan int
	interrupt context.CancelFunc
}

func inBackground(t *testing.T, stdin *os.File, addr, command string) *background {
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	b := &background{t: t, status: make(chan int, 1), interrupt: cancel}
	go func() {
		b.status <- RunWith(ctx, dialerOf(t), append([]string{"-server", addr}, split(command)...), stdin, &b.log, &b.log)
	}()
	return b
}

func (b *background) await(text string) {
	b.t.Helper()
	servertest.Await(b.t, text, func() bool { return strings.Contains(b.log.String(), text) })
}

func (b *background) ends(status int, text string) {
	b.t.Helper()
	if got := <-b.status; got != status || !strings.Contains(b.log.String(), text) {
		b.t.Errorf("status %d, output %q; want %d, %q", got, b.log.String(), status, text)
	}
}

func TestWatchStream(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t)
		watch := func(args string) *background {
			b := inBackground(t, nil, s.Addr(), "watch "+args)
			b.await("Watching /")
			return b
		}
		once, idle, flat, deep := watch("-d /a --json"), watch("/idle"), watch("-f /a"), watch("-fRd /a")
		succeed(t, s.Addr(), "create", "/a", "1")
		once.ends(exitOK, `{"data":"1","event":"NodeCreated","path":"/a",`)
		succeed(t, s.Addr(), "create", "/a/b", "\x1b\n")
		flat.await(" NodeChildrenChanged /a\n")
		flat.interrupt()
		flat.ends(exitOK, " NodeCreated /a\n")
		deep.await(` NodeCreated /a/b "\x1b\n"`)
		s.Stop()
		s.Restart()
		idle.ends(exitFailed, "ConnectionLoss")
		deep.await("are not shown")
		servertest.Await(t, "an event after the restart", func() bool {
			succeed(t, s.Addr(), "set", "/a/b", "2")
			return strings.Contains(deep.log.String(), ` NodeDataChanged /a/b "2"`)
		})
		deep.interrupt()
		deep.ends(exitOK, " Disconnected\n")
	})
}

func TestImportWarnsOfTheSumOfItsCounters(t *testing.T) {
	const export = `{"format":1,"root":"/a","znodes":[{"path":"/a","counter":600000},{"path":"/a/b","counter":600000}]}`
	stdout, stderr, status := lines(t, export, "-server", serverAddr(t), "import", "-n", "-")
	const want = "warning: this operation writes about 128 MB to the transaction log of every server, " +
		"mostly to raise sequence counters\n"
	if status != exitOK || !strings.HasPrefix(stderr, want) || strings.Contains(stdout, "warning") {
		t.Errorf("status %d, stdout %q, stderr %q", status, stdout, stderr)
	}
}

func TestInputsOfImport(t *testing.T) {
	addr := serverWith(t, "create /a\ncreate /a/null")
	try(t, addr, `{"format":1,"root":"/a","znodes":[]}`, "import --prune -", exitFailed, "has no znodes")
	try(t, addr, `{"format":1,"root":"/a","znodes":[]}`, "diff -", exitDifferent, "2 surplus")
	try(t, addr, succeed(t, addr, "export", "--zkui", "/a"), "diff -", exitOK)
	try(t, addr, "/a=k=1\n/a=k=2", "import -", exitOK, "repeated key: /a/k")
	diff(t, succeed(t, addr, "get", "/a/k"), "2\n")
}
