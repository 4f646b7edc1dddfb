// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
)

// superAuth is the credential that matches every server's superDigest.
const (
	superAuth   = "super:test"
	superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
)

// Ports are the same for all: each server has an address of its own.
const (
	clientPort   = 21810
	quorumPort   = 28880
	electionPort = 38880
)

// A kind is either Apache's server or the server under test.
type kind byte

const (
	apache  kind = 'A'
	paddock kind = 'P'
)

func (k kind) String() string {
	if k == apache {
		return "apache"
	}
	return "paddock"
}

func (k kind) command(t *testing.T) []string {
	t.Helper()
	name := "SUT"
	if k == apache {
		name = "REFERENCE"
	}
	c := strings.Fields(os.Getenv(name))
	if len(c) == 0 {
		t.Fatalf("%s is not set; use interop/run ensemble", name)
	}
	return c
}

// A server is one member: an address and a directory that processes of either kind use in turn.
type server struct {
	c         *cluster
	id        int
	observer  bool
	kind      kind   // of the latest process
	release   string // of the latest process; see program
	dir       string
	proc      *process.Process // nil: no process
	frozen    bool
	starts    int
	from      int    // log offset at which the latest process began
	broken    bool   // down because it cannot load its data; see mend
	robbed    bool   // rob has removed a snapshot
	trees     int    // number of SNAPs received, according to Apache's log
	fuzzyUpTo uint64 // the tree from a SNAP may be fuzzy up to this zxid
}

func (s *server) String() string { return fmt.Sprintf("server %d (%v)", s.id, s.program()) }

func (s *server) addr() string {
	return net.JoinHostPort(s.c.lab.addr(s.id), strconv.Itoa(clientPort))
}

// line returns the value of this server's line in a configuration.
func (s *server) line() string {
	host, role := s.c.lab.addr(s.id), "participant"
	if s.observer {
		role = "observer"
	}
	return fmt.Sprintf("%s:%d:%d:%s;%s:%d", host, quorumPort, electionPort, role, host, clientPort)
}

// data returns the directory of snapshots and logs.
func (s *server) data() string { return filepath.Join(s.dir, "data", "version-2") }

// write makes the server's directory with its zoo.cfg.
func (s *server) write(members []*server, more string) {
	s.c.t.Helper()
	must(s.c.t, os.MkdirAll(filepath.Join(s.dir, "data"), 0o700))
	must(s.c.t, os.WriteFile(filepath.Join(s.dir, "data", "myid"), fmt.Appendln(nil, s.id), 0o600))
	var b strings.Builder
	// Keep snapshots and logs small, so that a test produces several of each.
	fmt.Fprintf(&b, `tickTime=%d
initLimit=40
syncLimit=%d
maxSessionTimeout=60000
dataDir=%s
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=*
extendedTypesEnabled=true
snapCount=3000
preAllocSize=1024
%s`, tick.Milliseconds(), syncLimit, filepath.Join(s.dir, "data"), more)
	if s.observer {
		fmt.Fprintln(&b, "peerType=observer")
	}
	for _, m := range members {
		fmt.Fprintf(&b, "server.%d=%s\n", m.id, m.line())
	}
	must(s.c.t, os.WriteFile(filepath.Join(s.dir, "zoo.cfg"), []byte(b.String()), 0o600))
}

const (
	tick      = 500 * time.Millisecond
	syncLimit = 6 // ticks: a server is dropped after 3 s of silence
)

// start runs a process of the kind; it does not wait. A server that keeps its kind keeps its release.
func (s *server) start(k kind) {
	s.c.t.Helper()
	if k == s.kind {
		s.run(s.program())
	} else {
		s.run(program{kind: k})
	}
}

// run runs a process of the program; it does not wait.
func (s *server) run(p program) {
	t := s.c.t
	t.Helper()
	if s.proc != nil {
		t.Fatalf("%v runs already", s)
	}
	s.kind, s.release = p.kind, p.release
	s.starts++
	s.from = 0
	if info, err := os.Stat(s.log()); err == nil {
		s.from = int(info.Size())
	}
	cmd := process.Command(s.c.lab.within(s.id, p.command(t)), filepath.Join(s.dir, "zoo.cfg"), s.jvmFlags())
	var err error
	s.proc, err = process.StartLogged(cmd, s.log())
	must(t, err)
	s.c.note("start %v, pid %d", s, s.proc.Pid())
}

// jvmFlags returns the server's SERVER_JVMFLAGS.
func (s *server) jvmFlags() string {
	const superuser = " -Dzookeeper.DigestAuthenticationProvider.superDigest=" + superDigest
	return "-Xmx192m -Dinterop.level=INFO " + s.c.flags + superuser
}

func (s *server) log() string { return filepath.Join(s.dir, s.program().String()+".log") }

// signal sends a signal to the process.
func (s *server) signal(sig syscall.Signal) {
	s.c.t.Helper()
	if s.proc == nil {
		s.c.t.Fatalf("%v does not run", s)
	}
	s.c.note("%v to %v", sig, s)
	s.proc.Signal(sig)
}

// end sends a signal and waits for the end of the process.
func (s *server) end(sig syscall.Signal) {
	s.c.t.Helper()
	s.signal(sig)
	s.proc.Wait(s.c.t)
	s.proc, s.frozen = nil, false
}

func (s *server) kill() { s.c.t.Helper(); s.end(syscall.SIGKILL) }

// freeze waits until every thread has stopped. On a busy machine, a server can acknowledge a write after the signal.
func (s *server) freeze() {
	s.c.t.Helper()
	s.signal(syscall.SIGSTOP)
	s.frozen = true
	s.c.until(fmt.Sprint(s, " has stopped"), func() bool {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", s.proc.Pid()))
		must(s.c.t, err)
		return !slices.ContainsFunc(threads, isActive)
	})
}

// isActive reports whether the thread with this status file has neither stopped nor ended.
func isActive(file string) bool {
	status, err := os.ReadFile(file)
	return err == nil && !bytes.Contains(status, []byte("State:\tT")) && !bytes.Contains(status, []byte("State:\tZ"))
}

func (s *server) thaw() { s.c.t.Helper(); s.signal(syscall.SIGCONT); s.frozen = false }

// wipe removes all of the server's data except its id.
func (s *server) wipe() {
	s.c.t.Helper()
	s.c.note("wipe %v", s)
	must(s.c.t, os.RemoveAll(s.data()))
}

// mend restarts an Apache server that has exited or is looping because a fuzzy snapshot lacks a
// znode's ACL (ZOOKEEPER-4846 and -4689). If the server cannot load its data, mend marks it as broken,
// and it stays down until renew.
func (s *server) mend() bool {
	if s.kind != apache {
		return false
	}
	b, _ := os.ReadFile(s.log())
	news := b[s.from:]
	hole := s.robbed && bytes.Contains(news, []byte("java.lang.IllegalStateException: Committed proposal cached out of order"))
	if !hole && !bytes.Contains(news, []byte("java.lang.RuntimeException: Failed to fetch acls for")) {
		return false
	}
	if s.proc != nil {
		s.kill()
	}
	s.c.t.Logf("%v ended by ZOOKEEPER-4846", s)
	if hole || bytes.Contains(news, []byte("FileTxnSnapLog.restore")) {
		s.c.note("%v cannot load what it has", s)
		s.broken = true
		return true
	}
	s.start(s.kind)
	return true
}

// renew restarts a broken server without its data, as an operator would, once the others have every
// acknowledged write.
func (s *server) renew() {
	if s.unneeded() {
		s.c.t.Logf("%v starts with nothing", s)
		s.wipe()
		s.broken, s.robbed = false, false
		s.start(s.kind)
	}
}

// unneeded reports whether all other voters follow one leader, and so do not need this server's data.
func (s *server) unneeded() bool {
	var leader *server
	others := 0
	for _, o := range s.c.servers {
		if o == s || o.observer {
			continue
		}
		others++
		switch o.mode() {
		case "":
			return false
		case "leader":
			if leader != nil {
				return false
			}
			leader = o
		}
	}
	return leader != nil && leader.metric("synced_followers") >= others-1
}

// rob starts a broken server without its newest snapshot, for when the ensemble may need its data. The
// server uses an older snapshot and the logs. If the removed snapshot came from a SNAP, those logs
// have a gap.
func (s *server) rob() {
	snapshots, _ := filepath.Glob(filepath.Join(s.data(), "snapshot.*"))
	if s.robbed || len(snapshots) < 2 {
		return
	}
	newest := slices.MaxFunc(snapshots, func(a, b string) int { return cmp.Compare(suffix(a), suffix(b)) })
	s.c.t.Logf("%v starts without %s", s, filepath.Base(newest))
	must(s.c.t, os.Remove(newest))
	s.broken, s.robbed = false, true
	s.start(s.kind)
}

// suffix returns the zxid in the name of a snapshot.
func suffix(name string) uint64 {
	z, _ := strconv.ParseUint(strings.TrimPrefix(filepath.Ext(name), "."), 16, 64)
	return z
}

// word sends a four-letter word and returns the reply, or "".
func (s *server) word(w string) string {
	if s.proc == nil || s.frozen {
		return ""
	}
	if s.c.tls != nil {
		return secureWord(s.addr(), w, s.c.tls(s.c.lab.addr(s.id)))
	}
	return process.Word(s.addr(), w)
}

// mode returns "leader", "follower", "observer", or "" if the server is not serving.
func (s *server) mode() string {
	_, rest, _ := strings.Cut(s.word("srvr"), "Mode: ")
	m, _, _ := strings.Cut(rest, "\n")
	return m
}

// metric returns a value from mntr, or -1 if it is missing.
func (s *server) metric(name string) int {
	_, rest, found := strings.Cut("\n"+s.word("mntr"), "\nzk_"+name+"\t")
	text, _, _ := strings.Cut(rest, "\n")
	n, err := strconv.ParseFloat(text, 64)
	if !found || err != nil {
		return -1
	}
	return int(n)
}

// zxid returns the server's last zxid, or 0 if it reports none.
func (s *server) zxid() (z uint64) {
	_, rest, _ := strings.Cut(s.word("srvr"), "Zxid: 0x")
	text, _, _ := strings.Cut(rest, "\n")
	z, _ = strconv.ParseUint(text, 16, 64)
	return z
}

// digests returns the tree digests by zxid, as the word hash prints them.
func (s *server) digests() map[string]string {
	out := map[string]string{}
	for line := range strings.Lines(s.word("hash")) {
		if zxid, digest, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			out[zxid] = digest
		}
	}
	return out
}

// tail returns the end of the server's log, for a failure message.
func (s *server) tail() string {
	b, _ := os.ReadFile(s.log())
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(lines[max(0, len(lines)-15):], "\n")
}
