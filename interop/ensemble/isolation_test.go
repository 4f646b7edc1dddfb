// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"paddock/zk"
)

// A tenancy is one tenant's run on a site.
type tenancy struct {
	*guide
	tenant
	row row
}

// TestApplicationIsolation runs applications with their default, open ACLs on the cluster of productionPage. They must
// work through the loss of either leader, while another certificate can neither read nor change any of their znodes.
// Then they must shut down cleanly.
func TestApplicationIsolation(t *testing.T) {
	names := selectedApplications(t)
	for _, app := range tenants {
		if slices.Contains(names, app.name) {
			t.Run(app.name, app.run)
		}
	}
}

func (app tenant) run(t *testing.T) {
	te := &tenancy{guide: newGuide(t, app.application), tenant: app, row: readRow(t, app.name)}
	te.configure(te.printedText(productionPage, "3. Configure the servers") + app.zooCfg + "\n")
	te.setVariables()
	te.startAll()
	te.followProduction("6. Set ACLs")
	te.followRow()
	if app.prepare != nil {
		app.prepare(te)
	}
	acls := te.listedACLs()
	defer te.expectNoRefusal() // also after a fatal error, which it may explain

	te.step("start with TLS", te.startApplication)
	te.checkIsolated(te.row.znodes...)
	if app.measured {
		te.chooseLimits()
	}
	harm := te.step("leader killed", te.killLeader)
	if te.logged(yarnLostResponse) == 0 {
		te.expectNoHarm(harm)
	}
	te.step("failover, restart", func() { app.takeover(te) })
	if app.ledgers != "" {
		te.addLedger("refunds")
		te.checkWork()
	}
	te.checkIsolated(te.row.znodes...)

	te.shutDown()
	if got := te.listedACLs(); got != acls {
		t.Errorf("the application has changed the ACLs of %s from\n%sto\n%s", te.row.znodes, acls, got)
	}
	te.noMismatch()
}

// yarnLostResponse is what a ResourceManager logs if its server crashed between a write and the response. It then
// fails over, as the manual says.
const yarnLostResponse = "STATE_STORE_FENCED, caused by .*NodeExistsException"

func (te *tenancy) ownACL() string { return "x509:CN=" + te.app.name + ":cdrwa" }

func (te *tenancy) listedACLs() (acls string) {
	for _, znode := range te.row.znodes {
		acls += te.runOn("zk1", "paddock cli getAcl "+znode)
	}
	return acls
}

// shutDown ends the workload, and then the daemons one at a time.
func (te *tenancy) shutDown() {
	te.t.Helper()
	te.note("=== shutdown")
	begun := time.Now()
	te.stopHosts(te.workload)
	if te.end != nil {
		te.end(te)
	}
	for _, h := range slices.Backward(te.hosts) {
		if h.proc != nil {
			te.stopCleanly(h)
		}
	}
	fmt.Printf("counted: %-6s %-18s %3.0f s\n", te.app.name, "shutdown", time.Since(begun).Seconds())
}

// terminatedJVM is the exit status of a JVM that has run its shutdown hooks after SIGTERM.
const terminatedJVM = 128 + int(syscall.SIGTERM)

func (s *site) stopCleanly(h *host) {
	s.t.Helper()
	s.note("stop %s", h.host)
	h.terminate()
	s.expectExit(h, 0, terminatedJVM)
}

// runTool runs one of the application's commands in the place of the stopped workload.
func (s *site) runTool(command string) {
	s.t.Helper()
	s.workload.command = command
	s.launch(s.workload)
	s.expectExit(s.workload, 0)
}

// expectExit waits until the host's process exits with one of the statuses.
func (s *site) expectExit(h *host, statuses ...int) {
	s.t.Helper()
	for deadline := time.Now().Add(stopTimeout); !h.proc.Exited(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.t.Fatalf("%s did not exit within %v", h.host, stopTimeout)
		}
	}
	status := h.proc.Wait(s.t)
	h.proc = nil
	if !slices.Contains(statuses, status) {
		s.t.Fatalf("%s exited with %d, want one of %v", h.host, status, statuses)
	}
}

// replaceActive kills the application's leader, and starts it again once another daemon has taken over.
func (s *site) replaceActive() {
	victim := s.active()
	s.killActive(victim)
	s.startHosts(victim)
}

// checkIsolated tries to read and change each znode in the application's subtrees with the certificate for backups.
func (g *guide) checkIsolated(roots ...string) {
	g.t.Helper()
	ctx := g.t.Context()
	admin, stranger := g.connectAs("admin"), g.connectAs("backup")
	defer admin.Close()
	defer stranger.Close()

	refused, open := 0, 0
	for paths := slices.Clone(roots); len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		acl, _, aclErr := admin.GetACL(ctx, path)
		children, err := admin.Children(ctx, path)
		err = errors.Join(aclErr, err)
		if errors.Is(err, zk.ErrNoNode) { // the application has just deleted it
			continue
		}
		must(g.t, err)
		for _, child := range children {
			paths = append(paths, path+"/"+child)
		}
		if slices.Equal(acl, zk.OpenACL) {
			open++
		}
		g.expectRefused(stranger, path)
		refused++
	}
	if closed := len(roots) + g.app.ownACLs; open == 0 || open != refused-closed {
		g.t.Errorf("%d of %d znodes have the open ACL, want all but %d", open, refused, closed)
	}
	fmt.Printf("counted: %-6s another certificate is refused at all %d znodes\n", g.app.name, refused)
}

func (g *guide) expectRefused(c *zk.Client, path string) {
	g.t.Helper()
	ctx := g.t.Context()
	expect := func(operation string, err error) {
		g.t.Helper()
		if !errors.Is(err, zk.ErrNoAuth) {
			g.t.Fatalf("%s of %s: got %v, want %v", operation, path, err, zk.ErrNoAuth)
		}
	}
	_, _, err := c.Get(ctx, path)
	expect("getData", err)
	_, err = c.Children(ctx, path)
	expect("getChildren", err)
	_, _, err = c.GetACL(ctx, path)
	expect("getACL", err)
	_, err = c.Set(ctx, path, nil, -1)
	expect("setData", err)
	_, err = c.SetACL(ctx, path, zk.OpenACL, -1)
	expect("setACL", err)
	_, err = c.Create(ctx, path+"/stranger", nil, zk.OpenACL, 0)
	expect("create below", err)
	expect("delete", c.Delete(ctx, path, -1))
}
