// SPDX-License-Identifier: Apache-2.0

package handover

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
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

// A place is one data directory with one address, at which servers take turns.
type place struct {
	t    *testing.T
	dir  string
	addr string
	proc *process.Process // the latest server
}

func newPlace(t *testing.T) *place {
	t.Helper()
	port := os.Getenv("INTEROP_PORT")
	if port == "" || os.Getenv("SUT") == "" || os.Getenv("REFERENCE") == "" {
		t.Fatal("INTEROP_PORT, SUT and REFERENCE must be set; use interop/run handover")
	}
	dir, err := os.MkdirTemp(os.Getenv("INTEROP_OUT"), t.Name()+"-")
	if err != nil {
		t.Fatal(err)
	}
	// Keep snapshots and logs small, so that a hand-over includes several of each.
	cfg := fmt.Sprintf(`tickTime=500
dataDir=%s
clientPort=%s
clientPortAddress=127.0.0.1
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=*
extendedTypesEnabled=true
snapCount=1500
preAllocSize=1024
`, filepath.Join(dir, "data"), port)
	if err := os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte(cfg), 0o600); err != nil {
		t.Fatal(err)
	}
	p := &place{t: t, dir: dir, addr: "127.0.0.1:" + port}
	t.Cleanup(func() {
		if p.proc != nil {
			p.proc.Kill()
		}
	})
	return p
}

// kinds are the two servers: Apache's and the one under test.
var kinds = [2]string{"reference", "sut"}

// starting is set while a server starts. Apache's server opens its port before it has loaded its tree.
// A connection in that time causes a NullPointerException in ZooKeeperServer.removeCnxn and stays
// open. This client would wait on it until its session expired.
var starting atomic.Bool

// dialReady waits until the server is serving, then dials.
func dialReady(network, addr string, timeout time.Duration) (net.Conn, error) {
	if starting.Load() {
		return nil, errors.New("the server is starting")
	}
	return net.DialTimeout(network, addr, timeout)
}

// start runs a server of the kind on the directory and returns when it serves.
func (p *place) start(kind string) {
	p.t.Helper()
	starting.Store(true)
	defer starting.Store(false)
	command := strings.Fields(os.Getenv(strings.ToUpper(kind)))
	// Servers must not delete znodes by themselves while two trees are compared.
	cmd := process.Command(command, filepath.Join(p.dir, "zoo.cfg"), "-Dznode.container.checkIntervalMs=3600000 "+
		"-Dzookeeper.DigestAuthenticationProvider.superDigest="+superDigest)
	log := filepath.Join(p.dir, kind+".log")
	var err error
	if p.proc, err = process.StartLogged(cmd, log); err == nil {
		err = p.proc.AwaitServing(p.addr)
	}
	if err != nil {
		p.t.Fatalf("%v; see %s", err, log)
	}
}

// end sends the signal and waits for the end of the server.
func (p *place) end(sig syscall.Signal) {
	p.t.Helper()
	if p.proc.Exited() {
		p.t.Fatalf("the server ended by itself; see %s", p.dir)
	}
	p.proc.Stop(p.t, sig)
}

// checkDigest fails the test if the server has found a digest mismatch. Apache's server checks each
// transaction that it replays.
func (p *place) checkDigest(kind string) {
	p.t.Helper()
	if n := mismatches(p); n > 0 || n < 0 && kind == "reference" {
		p.t.Errorf("%s counts %d digest mismatches", kind, n)
	}
	if b, _ := os.ReadFile(filepath.Join(p.dir, "reference.log")); strings.Contains(string(b), "Digests are not matching") {
		p.t.Errorf("the reference found a digest that does not match; see %s", p.dir)
	}
}
