// SPDX-License-Identifier: Apache-2.0

//go:build unix

package differ

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
	"paddock/proto"
)

// superDigest is that of super:test.
const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="

// TestDiffer plays each sequence on two empty servers. If they differ, it shrinks the sequence and
// reports it. With -short it does not shrink.
//
//	DIFFER_SEED   the first seed, default 1
//	DIFFER_COUNT  the number of sequences, default 4; they are deterministic
//	DIFFER_STEPS  the length of each, default 2000
func TestDiffer(t *testing.T) {
	eachSeed(t, 4, func(t *testing.T, g *generator, seed int) {
		g.quotas = seed%4 == 0 // by chance, none of the default seeds chooses quotas
		steps := g.sequence(number("DIFFER_STEPS", 2000))
		differ(t, setup{props: pick(g, "", "", "-Dzookeeper.enforceQuota=true")}, steps)
	})
}

func eachSeed(t *testing.T, count int, run func(t *testing.T, g *generator, seed int)) {
	if os.Getenv("REFERENCE") == "" {
		t.Skip("this is run by interop/run differ")
	}
	first := number("DIFFER_SEED", 1)
	for seed := first; seed < first+number("DIFFER_COUNT", count); seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) { run(t, &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 0))}, seed) })
	}
}

// A setup configures both servers and their clients.
type setup struct {
	props   string              // -D flags
	clients map[int]*tls.Config // by step.transport
}

func differ(t *testing.T, set setup, steps []step) {
	at, what := compare(t, set, steps)
	if what == "" {
		return
	}
	t.Logf("%q\nstep %d, %v:\n%s", set.props, at, steps[at], what)
	if testing.Short() {
		t.FailNow()
	}
	steps, what = shrink(t, set, steps[:at+1], what)
	for _, s := range steps {
		t.Log(s)
	}
	t.Errorf("the answers differ in the last of these %d steps:\n%s", len(steps), what)
}

func number(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return otherwise
}

// compare plays the steps on two new servers until their replies differ.
func compare(t *testing.T, set setup, steps []step) (at int, what string) {
	t.Helper()
	p := newPair(t, set)
	defer p.end()
	for i, s := range steps {
		if what := p.play(s); what != "" {
			return i, what
		}
	}
	return 0, ""
}

// A pair is Apache's server and the one under test.
type pair struct {
	servers [2]*server
	players [2]*player
}

func newPair(t *testing.T, set setup) *pair {
	t.Helper()
	p := &pair{}
	for i, name := range []string{"REFERENCE", "SUT"} {
		p.servers[i] = newServer(t, name, number("INTEROP_PORT", 0)+i, set.props)
		p.players[i] = &player{addr: p.servers[i].addr, clients: set.clients, sessions: map[int64]int{}}
	}
	p.ready()
	return p
}

func (p *pair) ready() {
	for _, s := range p.servers {
		s.ready()
	}
}

func (p *pair) end() {
	for i, s := range p.servers {
		p.players[i].hangUp()
		s.proc.Kill()
		if !s.t.Failed() {
			os.RemoveAll(s.dir)
		}
	}
}

// play runs a step on both servers and describes any difference.
func (p *pair) play(s step) string {
	if s.restart {
		for i := range p.servers {
			p.players[i].hangUp()
			p.servers[i].proc.Kill()
			p.servers[i].start()
		}
		p.ready()
		return ""
	}
	got := make(chan []string)
	go func() { got <- tidy(s, p.players[1].play(s)) }()
	want := tidy(s, p.players[0].play(s))
	if got := <-got; !slices.Equal(want, got) {
		return difference(want, got)
	}
	return ""
}

// tidy sorts the events of a session's end, since its ephemeral znodes are deleted in any order.
func tidy(s step, lines []string) []string {
	if len(s.reqs) > 0 && s.reqs[len(s.reqs)-1].op == proto.OpCloseSession {
		slices.Sort(lines)
	}
	return lines
}

func difference(want, got []string) string {
	var b strings.Builder
	for i := range max(len(want), len(got)) {
		var w, g string
		if i < len(want) {
			w = want[i]
		}
		if i < len(got) {
			g = got[i]
		}
		if w == g {
			fmt.Fprintf(&b, "   both %s\n", w)
		} else {
			fmt.Fprintf(&b, "   want %s\n   got  %s\n", w, g)
		}
	}
	return b.String()
}

// shrink removes what is not needed to reproduce the difference: first runs of steps of decreasing
// length, then single requests.
func shrink(t *testing.T, set setup, steps []step, what string) ([]step, string) {
	end := time.Now().Add(4 * time.Minute)
	try := func(less []step) bool {
		if time.Now().After(end) {
			return false
		}
		at, w := compare(t, set, less)
		if w == "" {
			return false
		}
		steps, what = less[:at+1], w
		return true
	}
	for n := len(steps) / 2; n > 0; n /= 2 {
		for at := len(steps) - 1 - n; at > -n; at -= n {
			if at >= len(steps) {
				continue
			}
			from := max(at, 0)
			try(slices.Concat(steps[:from], steps[min(at+n, len(steps)):]))
		}
	}
	for i := len(steps) - 1; i >= 0; i-- {
		for k := 0; i < len(steps) && k < len(steps[i].reqs) && len(steps[i].reqs) > 1; {
			less := slices.Clone(steps)
			less[i].reqs = slices.Delete(slices.Clone(less[i].reqs), k, k+1)
			if !try(less) {
				k++
			}
		}
	}
	return steps, what
}

// A server is a process with a data directory of its own.
type server struct {
	t       *testing.T
	command []string
	flags   string
	dir     string
	addr    string
	proc    *process.Process
}

// newServer starts the command in the environment variable name on an empty directory.
func newServer(t *testing.T, name string, port int, props string) *server {
	t.Helper()
	dir, err := os.MkdirTemp(os.Getenv("INTEROP_OUT"), strings.ToLower(name)+"-")
	if err != nil {
		t.Fatal(err)
	}
	// Ticks so long that no session expires by itself.
	cfg := fmt.Sprintf("tickTime=300000\ndataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\nadmin.enableServer=false\n"+
		"4lw.commands.whitelist=*\nextendedTypesEnabled=true\npreAllocSize=64\nforceSync=no\nauthFailureMaxDelay=0\n", filepath.Join(dir, "data"), port)
	if err := os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte(cfg), 0o600); err != nil {
		t.Fatal(err)
	}
	s := &server{t: t, dir: dir, addr: fmt.Sprintf("127.0.0.1:%d", port),
		command: strings.Fields(os.Getenv(name)),
		flags: "-Dznode.container.checkIntervalMs=3600000 " +
			"-Dzookeeper.DigestAuthenticationProvider.superDigest=" + superDigest + " " + props}
	s.start()
	return s
}

func (s *server) start() {
	s.t.Helper()
	cmd := process.Command(s.command, filepath.Join(s.dir, "zoo.cfg"), s.flags)
	var err error
	if s.proc, err = process.StartLogged(cmd, filepath.Join(s.dir, "log")); err != nil {
		s.t.Fatal(err)
	}
}

// ready waits until the server serves.
func (s *server) ready() {
	s.t.Helper()
	if err := s.proc.AwaitServing(s.addr); err != nil {
		s.t.Fatalf("%v; see %s", err, s.dir)
	}
}
