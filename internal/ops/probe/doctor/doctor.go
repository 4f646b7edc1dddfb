// SPDX-License-Identifier: Apache-2.0

// Package doctor implements `paddock doctor` (docs/operate/doctor.md).
//
// It gathers facts about each server from its zoo.cfg, its four-letter words and its files,
// judges each server, and then compares the members. A check that lacks its facts is reported as
// not made. It changes no znode, and its only file is a scratch file that measures the log's disk.
package doctor

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/container/image"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
)

// Checks holds the names of the checks, causes before their effects. Scripts rely on them.
var Checks = []string{"config", "myid", "addresses", "members", "ports", "peers", "disk", "logs", "lineage", "digests", "epochs",
	"maxbuffer", "memory", "clock", "certificates", "watches", "connections", "limits", "library", "server", "sequence"}

// Options say what to examine.
type Options struct {
	Files []string // zoo.cfg of servers on this machine
	Addrs []string // client ports
	Skip  []string // of Checks
	words.Client
	Env      func(string) string // the servers' environment; may be nil
	Environ  []string            // the same in the form of os.Environ, for the passwords of a container
	Progress progress.Reporter   // may be nil
}

// machine is the system that the doctor runs on. Tests replace its parts.
type machine struct {
	fs         vfs.FS
	now        func() time.Time
	dial       func(ctx context.Context, network, addr string) (net.Conn, error)
	lookup     func(ctx context.Context, network, host string) ([]netip.Addr, error)
	reverse    func(ctx context.Context, addr string) ([]string, error)
	interfaces func() ([]net.Addr, error)
	memory     func() int64 // bytes that are available
}

// exam is one run. Only its own goroutine reports findings.
type exam struct {
	Options
	machine
	ctx     context.Context
	servers []*server
	hosts   map[string][]netip.Addr // the results of lookup
	report  Report

	badQuorumCert bool // a finding reports a certificate that the other members reject
}

// server holds what is known of one server.
type server struct {
	name      string         // its zoo.cfg or its address
	addr      string         // "" if it cannot be asked
	cfg       *config.Config // nil without a zoo.cfg
	container *image.Setup   // nil unless the zoo.cfg is a container's
	ownAddr   bool           // the doctor has taken addr from cfg
	listedAs  *quorum.Member // the line that led to it, if it was not named
	compared  bool           // its whole tree has been compared with another member's
	wasRead   bool           // compareZnodes has reported on it

	isolationChecked bool // checkIsolation has seen its tree
	live
	stored
}

// Examine runs the checks. It fails only if opt is invalid or ctx ends.
func Examine(ctx context.Context, opt Options) (*Report, error) {
	return examine(ctx, opt, machine{
		vfs.KeepingDirTimes(vfs.OS), time.Now, opt.Dial, net.DefaultResolver.LookupNetIP, net.DefaultResolver.LookupAddr,
		net.InterfaceAddrs, memlimit.Available})
}

func examine(ctx context.Context, opt Options, m machine) (*Report, error) {
	for _, name := range opt.Skip {
		if !slices.Contains(Checks, name) {
			return nil, fmt.Errorf("--skip: %q is not one of %s", name, strings.Join(Checks, ", "))
		}
	}
	opt.Progress = progress.Or(opt.Progress)
	defer opt.Progress.Clear()
	opt.Dial = m.dial
	e := &exam{Options: opt, machine: m, ctx: ctx, hosts: map[string][]netip.Addr{},
		report: Report{Servers: []Server{}, Findings: []Finding{}, Unchecked: []Unchecked{}}}
	e.findServers()
	for _, s := range e.servers {
		examined := Server{Name: s.name, Label: s.String(), Address: s.addr, State: s.state(), HistoryFrom: e.checkHistory(s)}
		e.report.Servers = append(e.report.Servers, examined)
		e.checkServer(s)
	}
	e.checkEnsemble()
	e.checkSubtrees()
	e.report.joinEvidence()
	// A state is often the symptom of another finding, or of another server being down.
	for _, up := range []bool{false, true} {
		for _, s := range e.servers {
			if s.up == up {
				e.checkState(s)
			}
		}
	}
	e.checkRefusals()
	e.report.mergeSplitBrain()
	e.judgeTrials()
	e.checkVerdict()
	if err := ctx.Err(); err != nil { // the findings are then those of failed reads
		return nil, err
	}
	e.fillInConfigFiles()
	e.report.sort()
	return &e.report, nil
}

func (o Options) skips(check string) bool { return slices.Contains(o.Skip, check) }

func (e *exam) checkServer(s *server) {
	e.checkID(s)
	e.checkAddresses(s)
	if s.cfg != nil {
		e.checkStart(s)
		e.checkJavaOptions(s)
		e.noteSettings(s)
		e.checkPorts(s)
		e.checkPeers(s)
		e.checkFlush(s)
		e.checkAccess(s)
		e.checkFiles(s)
	} else {
		e.unchecked(s, needsConfig, "config", "ports", "logs", "sequence")
	}
	e.checkGivenUp(s)
	e.checkRoom(s)
	e.checkCertificates(s)
	e.checkClock(s)
	e.checkRules(s)
	if s.Mode != "" {
		e.checkMetrics(s)
		e.checkMemory(s)
		e.checkClients(s)
	} else if s.addr != "" {
		e.unchecked(s, "these checks need the server to be serving", s.liveChecks()...)
	}
}

// id returns the server's id in its ensemble. A running server knows best.
func (s *server) id() (id int64, known bool) {
	switch {
	case s.liveMembers != nil:
		return s.liveID, true
	case s.cfg != nil && s.cfg.Distributed():
		return s.cfg.Ensemble.ServerID, true
	case s.listedAs != nil:
		return s.listedAs.ID, true
	}
	return 0, false
}

// String returns what sentences call the server.
func (s *server) String() string {
	if id, known := s.id(); known {
		return label(id)
	}
	return s.name
}

// members returns the server's list of members, or nil.
func (s *server) members() *quorum.Config {
	if s.liveMembers == nil && s.cfg != nil && s.cfg.Distributed() {
		return s.cfg.Ensemble.Members
	}
	return s.liveMembers
}
