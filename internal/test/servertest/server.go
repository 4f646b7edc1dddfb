// SPDX-License-Identifier: Apache-2.0

package servertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf16"

	"paddock/internal/config"
	"paddock/internal/server"
	"paddock/internal/sys/sock"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testnet"
)

// Server is a server that can be stopped and started again on its data directory. Its
// methods are safe for concurrent use.
type Server struct {
	Options     // read at each start
	ID      int // in its ensemble; 0 for a single server
	Log     Log // of all its runs

	t        testing.TB
	port     int
	file     string    // zoo.cfg; "" for none
	ensemble *Ensemble // nil for a single server

	mu    Mutex // held while the server starts or stops
	local *server.Server
	host  *testnet.Host // of local, with Options.Net
	child *process.Process
	stdin io.Writer // of child
}

// Mutex is a lock whose waiters let the time of a synctest bubble pass. Those of a
// sync.Mutex do not, and a server needs time to stop.
type Mutex chan struct{}

// NewMutex returns an unlocked Mutex.
func NewMutex() Mutex { return make(Mutex, 1) }

func (m Mutex) Lock()   { m <- struct{}{} }
func (m Mutex) Unlock() { <-m }

func newServer(t testing.TB, opt Options, file string) *Server {
	if opt.inMemory && opt.Hooks.FS == nil {
		opt.Hooks.FS = vfs.NewMem()
		opt.Hooks.ConfigFS = vfs.OS // zoo.cfg stays a real file
	}
	return &Server{Options: opt, t: t, file: file, port: opt.clientPort(t), mu: NewMutex()}
}

// New returns a single server that is not running yet.
func New(t testing.TB, opt Options) *Server {
	opt = opt.forTest(t)
	dir := t.TempDir()
	opt.DataDir = cmp.Or(opt.DataDir, filepath.Join(dir, "data"))
	s := newServer(t, opt, filepath.Join(dir, "zoo.cfg"))
	t.Cleanup(s.cleanUp)
	return s
}

// NewWithoutFiles is like New, but makes no directory and no zoo.cfg. The server must run in this
// process, with a Hooks.FS in memory.
func NewWithoutFiles(t testing.TB, opt Options) *Server {
	opt = opt.forTest(t)
	opt.DataDir, _ = filepath.Abs("/in-memory") // Windows needs a drive
	s := newServer(t, opt, "")
	t.Cleanup(s.cleanUp)
	return s
}

// cleanUp ends the server. It also fails the test if the server ever found its files changed: a repair must never
// run without an accident.
func (s *Server) cleanUp() {
	if s.t.Failed() {
		if local := s.Local(); local != nil && s.ensemble != nil {
			s.t.Logf("server %d: %+v", s.ID, local.Health())
		}
		s.t.Logf("end of the log of server %d:\n%s", s.ID, s.Log.Tail(200))
	}
	s.Kill()
	if lines := s.Log.Lines(process.RepairWarning); len(lines) > 0 && !s.LosesFiles {
		s.t.Errorf("server %d began an unexpected repair: %s", s.ID, lines[0])
	}
}

// Start starts the server and waits until it serves. It does not wait for a member of
// an ensemble, which needs the others: see Ensemble.Leader.
func (s *Server) Start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.launch(); err != nil || s.ensemble != nil {
		return err
	}
	if s.child != nil {
		return s.child.AwaitServing(loopback(s.port))
	}
	if !s.inMemory && !s.local.Config().Distributed() {
		s.local.AwaitStartSnapshot()
	}
	return nil
}

// Launch is Start without the wait for a child process, or for the snapshot of a start.
func (s *Server) Launch() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.launch()
}

func (s *Server) launch() (err error) {
	if s.running() {
		return errors.New("servertest: the server is running already")
	}
	src := config.Source{File: s.file, Env: s.env}
	if s.file == "" {
		src.Base, src.BaseName = s.ownSettings(), "test"
	} else if err := s.writeConfig(); err != nil {
		return err
	}
	if len(s.Command) > 0 {
		cmd := process.Command(s.Command, s.file, s.JVMFlags)
		cmd.Stdout, cmd.Stderr = &s.Log, &s.Log
		if s.stdin, err = cmd.StdinPipe(); err == nil {
			s.child, err = process.Start(cmd)
		}
		return err
	}
	hooks := s.Hooks
	hooks.Logger = cmp.Or(hooks.Logger, slog.New(slog.NewTextHandler(&s.Log, nil)))
	if s.Net != nil {
		s.host = s.Net.Host(s.ID)
		hooks.Net = s.host
	}
	// A child process between its fork and its exec may still hold the sockets of the last run.
	for pause := time.Millisecond; ; pause *= 2 {
		if s.local, err = open(src, hooks); pause > 2*time.Second || !errors.Is(err, sock.ErrAddrInUse) {
			return err
		}
		time.Sleep(pause)
	}
}

func (s *Server) ownSettings() map[string]string {
	settings := s.settings()
	settings["clientPort"] = strconv.Itoa(s.port)
	return settings
}

// writeConfig writes zoo.cfg. A member keeps the file that it has, since a
// reconfiguration rewrites it.
func (s *Server) writeConfig() error {
	settings := s.ownSettings()
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		lines = append(lines, key+"="+escape(settings[key]))
	}
	if e := s.ensemble; e != nil {
		if _, err := os.Stat(s.file); err == nil {
			return nil
		}
		lines = append(append(lines, e.Extra), e.Members...)
	}
	return os.WriteFile(s.file, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}

// escape returns a value as a file of Java properties needs it.
func escape(value string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(value)) {
		if unit < ' ' || unit > '~' || unit == '\\' {
			fmt.Fprintf(&b, `\u%04x`, unit)
		} else {
			b.WriteByte(byte(unit))
		}
	}
	return b.String()
}

// ConfigFile writes the server's zoo.cfg as Start would, and returns its path.
func (s *Server) ConfigFile() string {
	s.t.Helper()
	must(s.t, s.writeConfig())
	return s.file
}

// Stop shuts the server down as SIGTERM does. It does nothing to a stopped server.
func (s *Server) Stop() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.local != nil {
		ctx, cancel := context.WithTimeout(context.Background(), Patience)
		defer cancel()
		err = s.local.Shutdown(ctx)
	} else if s.child != nil {
		if status := s.child.Stop(s.t, syscall.SIGTERM); status != 0 {
			err = fmt.Errorf("servertest: exit status %d after SIGTERM", status)
		}
	}
	s.local, s.child = nil, nil
	return err
}

// Kill ends the server abruptly: a leader does not hand over. Only a child process
// really crashes; a server in this process still closes its files.
func (s *Server) Kill() {
	s.Unplug()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.local != nil {
		s.local.Abort()
	} else if s.child != nil {
		s.child.Kill()
	}
	s.local, s.child = nil, nil
}

// Unplug takes a server off its Options.Net until its next start.
func (s *Server) Unplug() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.host != nil {
		s.host.Close()
	}
}

// Running reports whether the server was started and not stopped or killed since. A
// server that ends by itself still counts, so that a test does not overlook it.
func (s *Server) Running() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running()
}

func (s *Server) running() bool { return s.local != nil || s.child != nil }

// Port returns the client port. It is the same in every run, unless a reconfiguration
// moves it; Port follows such a move only for a server in this process.
func (s *Server) Port() int {
	if local := s.Local(); local != nil && local.ClientAddr() != nil {
		return local.ClientAddr().(*net.TCPAddr).Port
	}
	return s.port
}

// Addr returns the address for clients, as host:port.
func (s *Server) Addr() string { return loopback(s.Port()) }

// SecureAddr returns the address of the setting secureClientPort.
func (s *Server) SecureAddr() string { return "127.0.0.1:" + s.Settings["secureClientPort"] }

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// Mode returns the mode that srvr reports, or "" if the server does not serve.
func (s *Server) Mode() string {
	local := s.Local()
	if local == nil && s.Net != nil {
		return ""
	}
	if local == nil {
		return process.Mode(s.Addr())
	}
	if h := local.Health(); h.Serving { // a connection would show in the counters
		return h.Mode
	}
	return ""
}

// Disk returns the file system that holds DataDir.
func (s *Server) Disk() vfs.FS {
	if s.Hooks.FS == nil {
		return vfs.OS
	}
	return s.Hooks.FS
}

// BeforeFileChange must precede a change to the files of a running server in a Bubble. It sets LosesFiles, and waits
// until the server is idle: other members can commit a write before this one has even created its log.
func (s *Server) BeforeFileChange() {
	synctest.Wait()
	s.LosesFiles = true
}

// Local returns the server if it runs in this process, or nil.
func (s *Server) Local() *server.Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.local
}

// Process returns the child process if the server runs in one, or nil.
func (s *Server) Process() *process.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.child
}
