// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"fmt"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

// steady are the settings of an ensemble on real time. It keeps its leader through the stalls of a busy machine.
var steady = zktest.WithSettings(map[string]string{"quickFailover": "false", "initLimit": "80", "syncLimit": "80"})

// inBubble runs a test without sockets on virtual time. The bubble also fails the test if a
// goroutine outlives it.
func inBubble(t *testing.T, test func(t *testing.T, opts ...zktest.Option)) {
	testutil.VirtualTime(t, func(t *testing.T) { test(t, zktest.WithoutSockets()) })
}

// bothWays runs a test of single servers with sockets, which are the package's default, and in a bubble.
func bothWays(t *testing.T, test func(t *testing.T, opts ...zktest.Option)) {
	t.Parallel()
	t.Run("sockets", func(t *testing.T) { test(t) })
	t.Run("bubble", func(t *testing.T) { inBubble(t, test) })
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func create(t testing.TB, c *zk.Client, path string, flags zk.CreateFlags) {
	t.Helper()
	_, err := c.Create(t.Context(), path, nil, zk.OpenACL, flags)
	must(t, err)
}

// createLater creates a znode in the background.
func createLater(t testing.TB, c *zk.Client, path string) <-chan error {
	done := make(chan error, 1)
	go func() {
		_, err := c.Create(t.Context(), path, nil, zk.OpenACL, 0)
		done <- err
	}()
	return done
}

func wantExists(t testing.TB, c *zk.Client, path string, want bool) {
	t.Helper()
	if _, got, err := c.Exists(t.Context(), path); err != nil || got != want {
		t.Fatalf("Exists(%s) = %t, %v; want %t", path, got, err, want)
	}
}

func TestDataSurvivesRestarts(t *testing.T) {
	bothWays(t, func(t *testing.T, opts ...zktest.Option) {
		for _, s := range []*zktest.Server{zktest.Start(t, opts...), zktest.Start(t, append(opts, zktest.WithTempDir())...)} {
			addr := s.Addr()
			for path, end := range map[string]func(){"/killed": s.Kill, "/stopped": s.Stop} {
				create(t, s.Connect(), path, zk.Ephemeral)
				end()
				if _, err := zk.Connect(t.Context(), addr, zk.WithDialer(s.Dial), zk.WithConnectRounds(1)); err == nil || s.Mode() != "" {
					t.Fatalf("%s: the server still serves", path)
				}
				s.Restart()
				wantExists(t, s.Connect(), path, true)
			}
			if s.Addr() != addr || s.Mode() != "standalone" {
				t.Errorf("%s is now %s, in mode %q", addr, s.Addr(), s.Mode())
			}
		}
	})
}

func TestOnlyTempDirHasFiles(t *testing.T) {
	logs := func(dir string) int {
		found, _ := filepath.Glob(filepath.Join(dir, "version-2", "log.*"))
		return len(found)
	}
	inMemory, onDisk := zktest.Start(t), zktest.Start(t, zktest.WithTempDir())
	create(t, inMemory.Connect(), "/a", 0)
	create(t, onDisk.Connect(), "/a", 0)
	if all := logs(filepath.Join(t.TempDir(), "..", "*", "data")); all != 1 || logs(onDisk.DataDir()) != 1 || inMemory.DataDir() != "" {
		t.Errorf("%d logs; the directories are %q and %q", all, inMemory.DataDir(), onDisk.DataDir())
	}
}

func TestSettings(t *testing.T) {
	s := zktest.Start(t, zktest.WithSetting("maxSessionTimeout", "7000"))
	if got := s.Connect(zk.WithSessionTimeout(time.Minute)).SessionTimeout(); got != 7*time.Second {
		t.Errorf("the timeout is %v", got)
	}
}

func TestKilledServerKeepsItsPort(t *testing.T) {
	s, other := zktest.Start(t), zktest.Start(t)
	s.Kill()
	if c, err := s.Dial(t.Context(), s.Addr()); err == nil {
		c.Close()
		t.Error("the port accepts connections")
	}
	from, err := net.ResolveTCPAddr("tcp", s.Addr())
	must(t, err)
	if c, err := (&net.Dialer{LocalAddr: from}).Dial("tcp", other.Addr()); err == nil {
		if c.Close(); runtime.GOOS == "linux" { // other systems may grant a port that is asked for
			t.Error("another socket could take the port")
		}
	}
}

func TestKillWaitsForClients(t *testing.T) {
	for closes, want := range map[time.Duration]time.Duration{time.Second / 2: time.Second / 2, time.Hour: time.Second} {
		testutil.VirtualTime(t, func(t *testing.T) {
			s := zktest.Start(t, zktest.WithoutSockets())
			c, err := s.Dial(t.Context(), s.Addr())
			must(t, err)
			defer time.AfterFunc(closes, func() { c.Close() }).Stop()
			began := time.Now()
			if s.Kill(); time.Since(began) != want {
				t.Errorf("Kill took %v, want %v", time.Since(began), want)
			}
		})
	}
}

// recorder is a test that keeps its messages, and does not fail.
type recorder struct {
	testing.TB
	text string
}

func (r *recorder) Log(args ...any) { r.text += fmt.Sprintln(args...) }

func (r *recorder) Fatalf(format string, args ...any) {
	r.Log("fatal:", fmt.Sprintf(format, args...))
	runtime.Goexit()
}

// messages returns what use logs, including a fatal error.
func messages(t *testing.T, use func(testing.TB)) string {
	r := &recorder{TB: t}
	var wg sync.WaitGroup
	wg.Go(func() { use(r) })
	wg.Wait()
	return r.text
}

func TestMistakesAreNamed(t *testing.T) {
	start := func(key, value string) func(testing.TB) {
		return func(t testing.TB) { zktest.Start(t, zktest.WithSetting(key, value)) }
	}
	for want, use := range map[string]func(testing.TB){
		"":                           func(t testing.TB) { zktest.Start(t); zktest.Ensemble(t, 3) },
		"soon":                       start("tickTime", "soon"),
		"tikTime is not a known key": start("tikTime", "1"),
		"cannot set clientPort":      start("clientPort", "0"),
		"cannot set audit.enable":    start("audit.enable", "true"),
		"serverPort has no effect":   start("admin.serverPort", "0"),
		"cannot have 0 servers":      func(t testing.TB) { zktest.Ensemble(t, 0) },
		"no server 0":                func(t testing.TB) { zktest.Ensemble(t, 1).Server(0) },
	} {
		if got := messages(t, use); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
