// SPDX-License-Identifier: Apache-2.0

// Package paddock holds no code but this test of the lay of the land:
// docs/architecture.md says in prose what the tables below enforce.
package paddock

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// mayImport has one line per package: "package: what it may import of this
// module; third-party modules". A line may name only packages of lines above
// it, so that arrows point one way. A star is all of them, for the tools of
// tests; the tests themselves may import what they like.
const mayImport = `
jute:
proto: jute
auth:
auth/token: auth
internal/sasl:
internal/secret:
internal/vfs:
internal/meter:
internal/usage: proto
internal/sock:
internal/rounds: internal/sock
internal/procs:
internal/logs:
internal/memlimit:
internal/quorum:
internal/lineage: proto
internal/zab: jute proto internal/lineage internal/quorum
internal/tlsconf:
internal/certs: internal/secret internal/tlsconf; github.com/pavlo-v-chernykh/keystore-go/v4 golang.org/x/crypto
internal/acl: auth internal/secret jute proto
internal/config: internal/acl auth internal/logs internal/tlsconf internal/vfs internal/quorum
internal/shellenv: internal/config; mvdan.cc/sh/v3
internal/session:
internal/container: internal/config internal/vfs
internal/jaas:
internal/kerberos: internal/jaas internal/secret; github.com/jcmturner/gokrb5/v8
internal/audit: proto internal/acl internal/logs
internal/watch: proto
internal/tree: jute proto
internal/access: proto internal/acl internal/tree
internal/storage: internal/lineage internal/meter jute proto internal/vfs; github.com/klauspost/compress
internal/prepare: jute proto internal/acl internal/tree
internal/reply: jute proto
internal/query: internal/meter jute proto internal/acl internal/prepare internal/reply internal/tree internal/watch
internal/pipeline: internal/usage internal/audit internal/meter jute proto internal/acl internal/prepare internal/query internal/reply internal/sasl internal/session internal/tree internal/watch internal/secret
internal/replica: internal/lineage proto internal/memlimit internal/vfs internal/procs internal/storage internal/tree internal/pipeline
internal/peernet: jute proto internal/quorum internal/zab internal/sock internal/sasl internal/secret internal/tlsconf
internal/ensemble: internal/meter jute proto internal/quorum internal/zab internal/tree internal/storage internal/pipeline internal/replica internal/peernet
internal/conn: internal/acl internal/pipeline internal/rounds internal/sock internal/tlsconf
internal/admin: internal/storage internal/zab internal/lineage internal/usage internal/meter internal/tree proto internal/watch internal/quorum internal/config internal/memlimit internal/session internal/pipeline internal/ensemble
internal/server: internal/access internal/sock internal/audit internal/meter auth proto internal/acl internal/admin internal/config internal/conn internal/ensemble internal/jaas internal/peernet internal/pipeline internal/quorum internal/replica internal/sasl internal/secret internal/storage internal/tree internal/vfs internal/zab internal/tlsconf
internal/security: internal/certs internal/config internal/jaas internal/kerberos internal/peernet internal/quorum internal/sasl internal/server internal/tlsconf
internal/httpport:
internal/exporter: internal/admin internal/config internal/httpport internal/server; github.com/prometheus/client_golang
internal/adminhttp: internal/tree internal/access internal/httpport internal/acl internal/admin internal/config internal/ensemble internal/logs internal/secret internal/server
zk: internal/sock jute proto internal/sasl
zk/certs: internal/certs internal/tlsconf
zk/kerberos: zk internal/jaas internal/kerberos
zk/recipes: proto zk
internal/terminal: ; golang.org/x/term
internal/status:
internal/top: internal/status internal/terminal internal/usage
internal/progress: ; golang.org/x/term
internal/subtree: proto zk internal/progress
internal/cli: internal/progress internal/subtree internal/vfs proto zk internal/certs internal/jaas internal/kerberos internal/secret internal/config internal/quorum internal/terminal; golang.org/x/term
internal/doctor: internal/ensemble internal/zab internal/lineage proto zk internal/acl internal/security internal/server internal/memlimit internal/shellenv internal/tlsconf internal/admin internal/certs internal/config internal/progress internal/quorum internal/replica internal/status internal/storage internal/tree internal/vfs
internal/control: internal/config internal/server internal/storage internal/vfs
internal/inspect: proto internal/memlimit internal/replica internal/storage internal/tree internal/vfs
internal/past: proto internal/memlimit internal/shellenv internal/config internal/inspect internal/progress internal/replica internal/storage internal/tree internal/vfs
internal/undo: proto zk internal/acl internal/past internal/progress internal/subtree internal/tree
internal/history: proto internal/audit internal/inspect internal/past internal/tree
internal/toolkit: jute proto internal/storage internal/vfs; github.com/spf13/pflag
internal/backup: internal/lineage proto internal/past internal/progress internal/replica internal/status internal/storage internal/tree internal/vfs
cmd/paddock: internal/terminal internal/top internal/usage internal/security internal/shellenv internal/history internal/doctor internal/undo internal/backup internal/vfs proto internal/past internal/progress internal/adminhttp internal/exporter internal/inspect internal/toolkit internal/audit internal/control internal/admin internal/status auth/token internal/secret zk internal/cli internal/config internal/container internal/logs internal/memlimit internal/procs internal/server; github.com/spf13/cobra github.com/spf13/pflag

internal/testdns:
internal/testlog:
internal/testport:
internal/testnet: internal/sock
internal/servertest/process:
internal/servertest: internal/sock internal/testlog internal/config internal/server internal/servertest/process internal/testnet internal/testport
zktest/internal/setup: internal/server
zktest: proto zk zktest/internal/setup internal/pipeline internal/server internal/servertest internal/testnet internal/vfs
zktest/secure: zktest zktest/internal/setup internal/security
internal/kerberos/kdctest: internal/servertest/process internal/testport

internal/certs/certtest: ; github.com/pavlo-v-chernykh/keystore-go/v4 software.sslmate.com/src/go-pkcs12
internal/golden: *
internal/check: *; github.com/anishathalye/porcupine
internal/sim: internal/lineage jute proto internal/acl internal/pipeline internal/session internal/tree internal/quorum internal/zab internal/check; github.com/anishathalye/porcupine
internal/sim/cmd: internal/sim
internal/crashtest: *
`

// fileOrder lists the non-test files of a package from the bottom up. A file may
// use only what it and the files before it declare, so the package can be read
// in this order. order_test.go has the check.
var fileOrder = map[string]string{
	"internal/prepare": "path.go state.go inflight.go step.go request.go prepare.go limits.go znodes.go multi.go sessions.go",
	"internal/reply":   "encode.go stats.go budget.go queue.go",
	"internal/query":   "query.go znodes.go multi.go watches.go",
	"internal/pipeline": `scheduler.go throttle.go options.go gauge.go ops.go
		client.go request.go audit.go usage.go answer.go queue.go auth.go frames.go flight.go notify.go digest.go execute.go
		pipeline.go lease.go stats.go measure.go submit.go handshake.go resume.go sessions.go
		leader.go remote.go learner.go relay.go leaderless.go match.go roles.go restore.go expiry.go hasten.go
		apply.go reader.go lifecycle.go`,
	"internal/conn": `options.go listen.go foreign.go log.go input.go transport.go records.go secured.go
		conn.go tls.go handshake.go reader.go serve.go table.go server.go`,
	"jute": `text.go jute.go`,

	"internal/ensemble": `queue.go budget.go packets.go ballots.go options.go view.go applier.go disk.go upstream.go batch.go alarm_linux.go alarm_other.go
		node.go verdict.go oracle.go locate.go sync.go replace.go receive.go leadership.go
		measure.go send.go listen.go lineage.go role.go requests.go loop.go
		driver.go health.go observers.go handover.go restore.go`,
	"internal/replica": `flush.go staged.go keeper.go recover.go inspect.go backup.go changes.go kept.go single.go restore.go lineage.go`,
}

// noClock lists the packages that get the time from their callers and never read a clock.
var noClock = []string{"internal/meter", "jute", "proto", "internal/acl", "internal/prepare", "internal/query", "internal/quorum", "internal/session", "internal/tree", "internal/watch",
	"internal/usage", "internal/zab", "internal/sim"}

// pure lists the packages that are functions of what they are given: the same
// events give the same answers, in a simulation as on a machine.
var pure = []string{"internal/lineage", "internal/quorum", "internal/zab"}

// mayStart lists every function that starts a goroutine, with what it is for.
// docs/architecture.md describes their owners.
var mayStart = map[string]string{
	"internal/status Asker.Ask":      "an end of the context ends the wait for an answer",
	"cmd/paddock startUnlessStopped": "the start, so that a signal can end it",
	"cmd/paddock unpackInput":        "reads standard input, while an interrupt ends the wait",
	"cmd/paddock runServer":          "processors follow the load, the collector follows the limits",
	"cmd/paddock serverSignals":      "SIGQUIT and SIGHUP",

	"internal/conn Server.accept":      "the plain loop of a connection",
	"internal/conn Server.Close":       "resets the remaining connections when the context ends",
	"internal/conn conn.Flush":         "the rest of a write that the transport did not accept at once",
	"internal/conn conn.Hangup":        "the last replies of a closing connection",
	"internal/conn secured.CloseWrite": "the last record of TLS, which may block",
	"internal/conn newSecured":         "a TLS handshake, whose large stack ends with it",

	"internal/rounds group.addWorker": "a worker",
	"internal/rounds newGroup":        "the watchdog, which adds a worker to a stalled round",

	"internal/peernet port.serve":     "accepts on a port between servers",
	"internal/peernet port.accept":    "the handshake of a connection, then its reader",
	"internal/peernet port.handshake": "closes the connection when the context ends",
	"internal/peernet Ballots.dial":   "a dial, then the reader of an election connection",
	"internal/peernet Ballots.keep":   "the writer of an election connection",
	"internal/peernet Ballots.Reset":  "opens the election port again",
	"internal/peernet Links.register": "a dial, then the reader of a link",
	"internal/peernet link.run":       "the writer of a link",
	"internal/peernet dialAny":        "dials one of several addresses; cancels the silent ones",

	"internal/ensemble start":             "the loop; reads the oracle's file",
	"internal/ensemble runLoop":           "the timer, which queues a Tick",
	"internal/ensemble disk.start":        "the disk",
	"internal/ensemble applier.start":     "the applier",
	"internal/ensemble node.probe":        "searches the log for a learner",
	"internal/ensemble node.locate":       "resolves the names of a new membership",
	"internal/ensemble node.lost":         "reports a lost election connection after a delay",
	"internal/ensemble role.adopt":        "moves the client port",
	"internal/ensemble Driver.awaitEpoch": "ends the wait when the driver stops",
	"internal/ensemble Driver.handOver":   "ends the wait when the driver stops",

	"internal/subtree Each":       "requests that share round trips",
	"internal/cli shell.readFile": "reads a file or a pipe, while an interrupt ends the wait",

	"internal/status Report": "one for each server that it asks",

	"internal/top follow":                  "polls, while the screen answers keys",
	"internal/top poll":                    "one for each server that it asks",
	"internal/terminal OpenScreen":         "reads the keyboard",
	"internal/pipeline shared.Usage":       "the timer that rotates and ends the recording for top",
	"internal/pipeline shared.rotateUsage": "the same timer",

	"internal/kerberos Login.Start": "asks the KDC for tickets, and renews them",
	"internal/kerberos kdcs.try":    "an end of the context closes the connection to the KDC",

	"internal/control Instance.Start": "an end of the context ends the wait for the server",
	"internal/httpport Open":          "a port of the admin server or of the exporter",

	"internal/certs Load":              "reloads the stores; warns of their end",
	"internal/certs Source.shakeHands": "the accepting end of a handshake in memory",

	"cmd/paddock panicOnFatalSignals": "SIGABRT and its like",

	"internal/logs NewWriter": "writes the log, whose reader may be slow",

	"internal/pipeline repeat":                  "expiry of sessions; the reaper of containers",
	"internal/pipeline system.Go":               "for the others of this package",
	"internal/pipeline Pipeline.Drain":          "an end of the context ends the wait for the last requests",
	"internal/pipeline Client.sleep":            "ends the wait after failed authentications",
	"internal/pipeline Client.startDrain":       "reads that had to wait behind a write",
	"internal/pipeline Client.answerForApplier": "a long read that the applier came to before a write",
	"internal/reply Budget.discard":             "the collector, for what large answers leave",
	"internal/pipeline system.AfterFunc":        "for the others of this package",

	"internal/replica NewKeeper":    "snapshots; purge",
	"internal/replica Single.start": "flush and commit",

	"internal/server Server.serveClients": "the client port",
	"internal/server quotaLog":            "a log line out of the tree's lock",

	"internal/storage startPadder":  "zeros ahead of the log's end",
	"internal/storage Log.rollFile": "truncates and closes a finished log",

	"internal/vfs Watcher.set": "the warning of a call that hangs",

	"internal/doctor inParallel": "asks one server, or dials one port",

	"internal/tree arena.release": "the collector, for what large values leave",

	"internal/cli shell.readLine": "reads standard input, while an interrupt ends the wait for a line",

	"zk/recipes cleanUp":             "deletes the znode of a failed call, however long that takes",
	"zk/recipes complete":            "a deletion that continues after its context has ended",
	"zk/recipes task.start":          "keeps a cache or an ephemeral znode, across sessions",
	"zk/recipes Connector.Client":    "Close ends the wait for a session",
	"zk/recipes base.hold":           "watches the znodes of a holder",
	"zk/recipes NewLeaderLatch":      "the candidate",
	"zk/recipes LeaderSelector.term": "ends a term when the context of Run ends",

	"zk Connect":             "the client's session",
	"zk Client.serve":        "the writer of a connection; a search for a server that takes writes",
	"zk Client.open":         "aborts a handshake when its context ends",
	"zk Client.takesWrites":  "likewise a question to another server",
	"zk Client.nextServer":   "follows the SRV records",
	"zk Client.updateLeases": "the timer that renews and ends leases",
	"zk Future.Done":         "abandons a call when its context ends",
	"zk queue.put":           "events that the caller has not received yet",
}

// testTools are packages that only tests import; they may start goroutines.
var testTools = []string{"internal/check", "internal/crashtest", "internal/golden", "internal/kerberos/kdctest", "internal/servertest", "internal/servertest/process", "internal/sim", "internal/testport",
	"internal/testdns", "internal/testlog", "internal/testnet", "zktest"}

const module = "paddock"

type source struct {
	pkg, name string // "internal/tree", "tree.go"
	test      bool
	text      string
	ast       *ast.File
	fset      *token.FileSet
}

// sources returns every Go file of the module. All tests share the syntax trees.
func sources(t *testing.T) []source {
	t.Helper()
	all, err := parseSources()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(all)
}

var parseSources = sync.OnceValues(func() ([]source, error) {
	var out []source
	err := filepath.WalkDir(".", func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if p != "." && (d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".")) {
				return filepath.SkipDir
			}
			return nil
		}
		if filepath.Ext(p) != ".go" {
			return nil
		}
		text, err := os.ReadFile(p)
		if err != nil {
			return err
		}
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, p, text, parser.ParseComments)
		if err != nil {
			return err
		}
		p = filepath.ToSlash(p)
		out = append(out, source{path.Dir(p), path.Base(p), strings.HasSuffix(p, "_test.go"), string(text), f, fset})
		return nil
	})
	return out, err
})

// shipped leaves out tests and the modules of interop, compat, bench and release.
func shipped(all []source) []source {
	return slices.DeleteFunc(slices.Clone(all), func(s source) bool {
		return s.test || strings.HasPrefix(s.pkg, "interop") || strings.HasPrefix(s.pkg, "compat") || strings.HasPrefix(s.pkg, "bench") ||
			s.pkg == "release"
	})
}

type allowed struct {
	own, foreign []string
	any          bool // all of our own but the test tools
}

func layers(t *testing.T) map[string]allowed {
	t.Helper()
	out := map[string]allowed{}
	for line := range strings.Lines(mayImport) {
		pkg, rest, ok := strings.Cut(strings.TrimSpace(line), ":")
		if !ok {
			continue
		}
		own, foreign, _ := strings.Cut(rest, ";")
		a := allowed{own: strings.Fields(own), foreign: strings.Fields(foreign)}
		if len(a.own) == 1 && a.own[0] == "*" {
			a.own, a.any = nil, true
		}
		for _, below := range a.own {
			if _, ok := out[below]; !ok {
				t.Errorf("mayImport: %s names %s, which is not above it", pkg, below)
			}
		}
		out[pkg] = a
	}
	return out
}

func TestImportsPointDown(t *testing.T) {
	rules := layers(t)
	unused := map[string][]string{} // arrows that nothing uses any more
	for pkg, a := range rules {
		unused[pkg] = slices.Concat(a.own, a.foreign)
	}
	seen := map[string]bool{}
	for _, s := range shipped(sources(t)) {
		rule, ok := rules[s.pkg]
		if !ok {
			t.Errorf("package %s has no line in mayImport", s.pkg)
			continue
		}
		seen[s.pkg] = true
		for _, i := range s.ast.Imports {
			name := strings.Trim(i.Path.Value, `"`)
			own, isOwn := strings.CutPrefix(name, module+"/")
			first, _, _ := strings.Cut(name, "/")
			switch {
			case name == "C":
				t.Errorf("%s/%s: cgo would end the static binary", s.pkg, s.name)
			case isOwn && rule.any && !slices.Contains(testTools, own):
			case isOwn && !slices.Contains(rule.own, own):
				t.Errorf("%s/%s imports %s, which %s may not", s.pkg, s.name, own, s.pkg)
			case isOwn:
				unused[s.pkg] = slices.DeleteFunc(unused[s.pkg], func(u string) bool { return u == own })
			case strings.Contains(first, "."):
				within := func(m string) bool { return name == m || strings.HasPrefix(name, m+"/") }
				if !slices.ContainsFunc(rule.foreign, within) && !within("golang.org/x/sys") {
					t.Errorf("%s/%s imports %s, which %s may not", s.pkg, s.name, name, s.pkg)
				}
				unused[s.pkg] = slices.DeleteFunc(unused[s.pkg], within)
			}
		}
	}
	for pkg := range rules {
		if !seen[pkg] {
			t.Errorf("mayImport has a line for %s, which does not exist", pkg)
		} else if len(unused[pkg]) > 0 {
			t.Errorf("%s no longer imports %s: take the arrow out", pkg, strings.Join(unused[pkg], ", "))
		}
	}
}

func TestGoroutinesStartWhereListed(t *testing.T) {
	unused := maps.Clone(mayStart)
	for _, s := range shipped(sources(t)) {
		if slices.Contains(testTools, s.pkg) {
			continue
		}
		for _, d := range s.ast.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			where := s.pkg + " " + funcName(f)
			ast.Inspect(f, func(n ast.Node) bool {
				if startsGoroutine(n) {
					if _, ok := mayStart[where]; !ok {
						t.Errorf("%s starts a goroutine in %s, which is not in mayStart", s.fset.Position(n.Pos()), where)
					}
					delete(unused, where)
				}
				return true
			})
		}
	}
	for where := range unused {
		t.Errorf("mayStart lists %q, which starts no goroutine", where)
	}
}

// startsGoroutine knows go statements, sync.WaitGroup.Go and its like, and
// time.AfterFunc.
func startsGoroutine(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt:
		return true
	case *ast.CallExpr:
		sel, ok := n.Fun.(*ast.SelectorExpr)
		return ok && (sel.Sel.Name == "Go" || sel.Sel.Name == "AfterFunc")
	}
	return false
}

// funcName is Type.Method, or the function's name.
func funcName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	typ := f.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	if generic, ok := typ.(*ast.IndexExpr); ok {
		typ = generic.X
	}
	return typ.(*ast.Ident).Name + "." + f.Name.Name
}

func TestPureCodeReadsNoClock(t *testing.T) {
	clock := []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"}
	for _, s := range shipped(sources(t)) {
		if !slices.Contains(noClock, s.pkg) {
			continue
		}
		ast.Inspect(s.ast, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok && slices.Contains(clock, sel.Sel.Name) {
				if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" {
					t.Errorf("%s: time.%s in package %s, which may not read a clock", s.fset.Position(n.Pos()), sel.Sel.Name, s.pkg)
				}
			}
			return true
		})
	}
}

func TestPureCodeIsAFunction(t *testing.T) {
	for _, s := range shipped(sources(t)) {
		if !slices.Contains(pure, s.pkg) {
			continue
		}
		for _, i := range s.ast.Imports {
			if name := strings.Trim(i.Path.Value, `"`); impure(name) {
				t.Errorf("%s/%s imports %s, which package %s may not", s.pkg, s.name, name, s.pkg)
			}
		}
		ast.Inspect(s.ast, func(n ast.Node) bool {
			if what := forbidden(n); what != "" {
				t.Errorf("%s: %s in package %s", s.fset.Position(n.Pos()), what, s.pkg)
			}
			return true
		})
	}
}

// impure says whether a package of the standard library has a world behind it:
// sockets, files, threads, the machine. netip only knows what an address is.
func impure(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return name != "net/netip" && slices.Contains([]string{"log", "net", "os", "runtime", "sync", "syscall", "unsafe"}, first)
}

// forbidden names what a node has to do with other goroutines or with
// randomness that no seed repeats.
func forbidden(n ast.Node) string {
	seeded := []string{"New", "NewSource", "NewPCG", "NewChaCha8", "Rand", "Source"}
	switch n := n.(type) {
	case *ast.GoStmt:
		return "a go statement"
	case *ast.ChanType, *ast.SendStmt, *ast.SelectStmt:
		return "a channel"
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return "a channel"
		}
	case *ast.SelectorExpr:
		if x, ok := n.X.(*ast.Ident); ok && x.Name == "rand" && !slices.Contains(seeded, n.Sel.Name) {
			return "the global rand." + n.Sel.Name
		}
	}
	return ""
}

func TestEveryPackageSaysWhatItIsFor(t *testing.T) {
	comments := map[string]int{}
	for _, s := range shipped(sources(t)) {
		comments[s.pkg] += 0
		if s.ast.Doc == nil {
			continue
		}
		comments[s.pkg]++
		want := "Package " + s.ast.Name.Name + " "
		if s.ast.Name.Name == "main" {
			want = "Command " + path.Base(s.pkg) + " "
		}
		if !strings.HasPrefix(s.ast.Doc.Text(), want) {
			t.Errorf("%s/%s: the package comment does not begin with %q", s.pkg, s.name, want)
		}
	}
	for pkg, n := range comments {
		if n != 1 {
			t.Errorf("package %s has %d package comments, want 1", pkg, n)
		}
	}
}

func TestEveryFileNamesItsLicence(t *testing.T) {
	const spdx = "// SPDX-License-Identifier: Apache-2.0\n"
	for _, s := range sources(t) {
		if !strings.HasPrefix(s.text, spdx) {
			t.Errorf("%s/%s does not begin with %q", s.pkg, s.name, strings.TrimSpace(spdx))
		}
	}
}

// TestEveryDependencyHasItsReason holds go.mod against docs/dependencies.md.
func TestEveryDependencyHasItsReason(t *testing.T) {
	reasons, err := os.ReadFile("docs/dependencies.md")
	if err != nil {
		t.Fatal(err)
	}
	mods, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(mods)) {
		f := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if len(f) >= 2 && strings.HasPrefix(f[1], "v") && !strings.Contains(string(reasons), "`"+f[0]+"`") {
			t.Errorf("%s is required in go.mod and has no row in docs/dependencies.md", f[0])
		}
	}
}
