// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/zk"
)

// securingSteps has the console blocks of securingPage.
type securingSteps struct {
	restart, whoami                          []runbookStep
	quorumTLS                                []runbookStep
	listUsers                                []runbookStep
	noteACL, keep, closeZnode                []runbookStep
	closeSecond, reopenSecond                []runbookStep
	clientTLS                                []runbookStep
	closeQuotas, closeRoot, share, reopenAll []runbookStep
}

// readSecuringSteps fails if the page has a block that the test would overlook.
func (g *guide) readSecuringSteps() (p securingSteps) {
	g.t.Helper()
	page, read := textOf(g.t, securingPage), 0
	for heading, fields := range map[string][]*[]runbookStep{
		"1. Add the superuser and TLS":   {&p.restart, &p.whoami},
		"2. Require TLS between servers": {&p.quorumTLS},
		"3. Move an application to TLS":  {&p.listUsers},
		"4. Close its znode":             {&p.noteACL, &p.keep, &p.closeZnode, &p.closeSecond, &p.reopenSecond},
		"5. Require TLS from clients":    {&p.clientTLS},
		"6. Close the root":              {&p.closeQuotas, &p.closeRoot, &p.share, &p.reopenAll},
	} {
		blocks := g.blocksUnder(heading, page)
		if len(blocks) != len(fields) {
			g.t.Fatalf("%q has %d blocks, want %d", heading, len(blocks), len(fields))
		}
		for i, block := range blocks {
			*fields[i] = block
		}
		read += len(blocks)
	}
	if n := len(consoleBlock.FindAllString(page, -1)); n != read {
		g.t.Fatalf("the page has %d blocks, but the test runs %d", n, read)
	}
	return p
}

// TestSecuringKafka follows securingPage while Kafka works. Afterwards Kafka must fail over and restart.
func TestSecuringKafka(t *testing.T) {
	if !slices.Contains(selectedApplications(t), kafka.name) {
		return
	}
	t.Run("chroot", func(t *testing.T) {
		g := newGuide(t, kafkaInChroot)
		p := g.readSecuringSteps()
		g.startOpen()
		g.runOn("zk1", "paddock cli create -c /kafka") // a container, so that the page's remedy applies
		g.runOn("zk1", "paddock cli create -p /solr/config")
		g.moveToTLS(p)
		g.expectNoHarm(g.step("znode closed", func() {
			g.play(slices.Concat(p.listUsers, p.noteACL, p.keep, p.closeZnode, p.closeSecond))
		}))
		g.checkFirstStaysClosed()
		g.expectNoHarm(g.step("root closed", func() { g.play(slices.Concat(p.clientTLS, p.closeQuotas, p.closeRoot)) }))
		g.consultDoctor()
		g.checkIsolated(g.app.chroot)
		g.step("failover, restart", g.replaceActive)
		g.checkIsolated(g.app.chroot)
		g.checkSecondIsolated()
		g.step("steps undone", func() { g.undoSecuring(p) })
		g.runOn("zk1", "paddock cli create /kafka/anonymous && paddock cli create /anonymous")
		g.runOn("zk1", "paddock cli create /solr/config/anonymous")
		g.noMismatch()
	})
	t.Run("no-chroot", func(t *testing.T) {
		g := newGuide(t, kafka)
		p := g.readSecuringSteps()
		g.startOpen()
		g.moveToTLS(p)
		g.expectNoHarm(g.step("root closed", func() { g.play(slices.Concat(p.clientTLS, p.closeQuotas, p.share)) }))
		g.consultDoctor()
		output := g.runOn("zk1", "! paddock cli -tls-keystore tls/backup.pem create /stranger")
		if !strings.Contains(output, "Insufficient permission") {
			t.Errorf("another certificate's create in the root printed %q", output)
		}
		g.step("failover, restart", g.replaceActive)
		g.noMismatch()
	})
}

// checkFirstStaysClosed works while the root is open, which checkIsolated does not.
func (g *guide) checkFirstStaysClosed() {
	g.t.Helper()
	stranger := g.connectAs("backup")
	defer stranger.Close()
	g.expectRefused(stranger, "/kafka/keep")
}

// checkSecondIsolated checks the page's second application, for which the test's own client stands in.
func (g *guide) checkSecondIsolated() {
	g.t.Helper()
	g.runOn("", "paddock cert client --dir pki solr")
	solr, kafka := g.connectAs("solr"), g.connectAs("kafka")
	defer solr.Close()
	defer kafka.Close()
	_, err := solr.Set(g.t.Context(), "/solr/config", []byte("own"), zk.AnyVersion)
	must(g.t, err)
	g.expectRefused(solr, "/kafka/keep")
	g.expectRefused(kafka, "/solr/config")
}

var (
	basicSetting     = regexp.MustCompile(`(?m)^(dataDir|server\.\d|tickTime|initLimit|syncLimit|4lw\.).*\n`)
	whitelistSetting = regexp.MustCompile(`(?m)^4lw\..*\n`)
)

// openZooCfg returns the zoo.cfg of productionPage without its security settings.
func (g *guide) openZooCfg() string {
	lines := basicSetting.FindAllString(g.printedText(productionPage, "3. Configure the servers"), -1)
	return strings.Join(lines, "") + "clientPort=2181\n"
}

func (g *guide) startOpen() {
	g.configure(g.openZooCfg())
	g.startAll()
}

// moveToTLS starts the application without TLS, and follows the page until the application uses its certificate.
func (g *guide) moveToTLS(p securingSteps) {
	g.step("start", g.startApplication)
	g.expectNoHarm(g.step("servers use TLS", func() {
		withoutWhitelist := whitelistSetting.ReplaceAllString(g.openZooCfg(), "")
		g.configure(withoutWhitelist + g.printedText(securingPage, "1. Add the superuser and TLS"))
		g.play(p.restart)
		g.setVariables()
		g.play(slices.Concat(p.whoami, p.quorumTLS))
	}))
	g.giveCertificate()
	g.step("brokers use TLS", g.restartDaemons)
}

// consultDoctor allows warnings, which a busy machine causes.
func (g *guide) consultDoctor() {
	g.t.Helper()
	report := g.runOn("zk1", "paddock doctor /etc/zookeeper/zoo.cfg || true")
	if !strings.Contains(report, "\n0 errors") {
		g.t.Errorf("the doctor reports:\n%s", report)
	}
}

func (g *guide) restartDaemons() {
	for _, h := range g.hosts {
		g.systemctl("restart", h)
		g.checkWork() // the replicas are in sync again
	}
}

// undoSecuring takes back every step. The page describes the edits of zoo.cfg only in prose.
func (g *guide) undoSecuring(p securingSteps) {
	edit := func(script string) {
		for _, s := range g.servers {
			g.execute(s.host(), "sed -i '"+script+"' zoo.cfg")
		}
		g.play(p.restart)
	}
	g.play(p.reopenAll)
	edit("s/^secureClientPort/clientPort/; $a client.portUnification=true")
	g.play(p.reopenSecond)
	g.checkFirstStaysClosed()
	forFirst := strings.NewReplacer("/solr", "/kafka", "=/kafka", "=")
	for _, step := range p.reopenSecond {
		step.command = forFirst.Replace(step.command)
		g.play([]runbookStep{step})
	}
	g.tlsFlags = ""
	g.restartDaemons()
	edit("$a portUnification=true")
	edit("/^sslQuorum=/d")
	g.variables, g.tls = defaultServer, nil
	g.configure(g.openZooCfg())
	g.play(p.restart)
}
