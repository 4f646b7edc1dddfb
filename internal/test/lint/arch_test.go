// SPDX-License-Identifier: Apache-2.0

// Package lint holds no code but this test of the lay of the land:
// docs/architecture.md says in prose what the tables below enforce.
package lint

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
internal/security/sasl:
internal/security/secret:
internal/sys/vfs:
internal/observe/meter:
internal/observe/usage: proto
internal/sys/sock:
internal/request/rounds: internal/sys/sock
internal/sys/procs:
internal/observe/logging:
internal/sys/memlimit:
internal/consensus/quorum:
internal/data/lineage: proto
internal/consensus/zab: jute proto internal/data/lineage internal/consensus/quorum
internal/security/tlsconf:
internal/security/certs: internal/security/secret internal/security/tlsconf; github.com/pavlo-v-chernykh/keystore-go/v4 golang.org/x/crypto
internal/security/acl: auth internal/security/secret jute proto
internal/config: internal/security/acl auth internal/observe/logging internal/security/tlsconf internal/sys/vfs internal/consensus/quorum
internal/config/shellenv: internal/config; mvdan.cc/sh/v3
internal/data/session:
internal/config/image: internal/config internal/sys/vfs
internal/security/jaas:
internal/security/kerberos: internal/security/jaas internal/security/secret; github.com/jcmturner/gokrb5/v8
internal/observe/audit: proto internal/security/acl internal/observe/logging
internal/data/watch: proto
internal/data/tree: jute proto
internal/server/access: proto internal/security/acl internal/data/tree
internal/data/storage: internal/data/lineage internal/observe/meter jute proto internal/sys/vfs; github.com/klauspost/compress
internal/request/prepare: jute proto internal/security/acl internal/data/tree
internal/request/reply: jute proto
internal/request/query: internal/observe/meter jute proto internal/security/acl internal/request/prepare internal/request/reply internal/data/tree internal/data/watch
internal/request/pipeline: internal/observe/usage internal/observe/audit internal/observe/meter jute proto internal/security/acl internal/request/prepare internal/request/query internal/request/reply internal/security/sasl internal/data/session internal/data/tree internal/data/watch internal/security/secret
internal/server/replica: internal/data/lineage proto internal/sys/memlimit internal/sys/vfs internal/sys/procs internal/data/storage internal/data/tree internal/request/pipeline
internal/consensus/peernet: jute proto internal/consensus/quorum internal/consensus/zab internal/sys/sock internal/security/sasl internal/security/secret internal/security/tlsconf
internal/server/ensemble: internal/observe/meter jute proto internal/consensus/quorum internal/consensus/zab internal/data/tree internal/data/storage internal/request/pipeline internal/server/replica internal/consensus/peernet
internal/request/conn: internal/security/acl internal/request/pipeline internal/request/rounds internal/sys/sock internal/security/tlsconf
internal/server/admin: internal/data/storage internal/consensus/zab internal/data/lineage internal/observe/usage internal/observe/meter internal/data/tree proto internal/data/watch internal/consensus/quorum internal/config internal/sys/memlimit internal/data/session internal/request/pipeline internal/server/ensemble
internal/server: internal/server/access internal/sys/sock internal/observe/audit internal/observe/meter auth proto internal/security/acl internal/server/admin internal/config internal/request/conn internal/server/ensemble internal/security/jaas internal/consensus/peernet internal/request/pipeline internal/consensus/quorum internal/server/replica internal/security/sasl internal/security/secret internal/data/storage internal/data/tree internal/sys/vfs internal/consensus/zab internal/security/tlsconf
internal/config/seclibs: internal/security/certs internal/config internal/security/jaas internal/security/kerberos internal/consensus/peernet internal/consensus/quorum internal/security/sasl internal/server internal/security/tlsconf
internal/web/httpport:
internal/web/exporter: internal/server/admin internal/config internal/web/httpport internal/server; github.com/prometheus/client_golang
internal/web/adminhttp: internal/data/tree internal/server/access internal/web/httpport internal/security/acl internal/server/admin internal/config internal/server/ensemble internal/observe/logging internal/security/secret internal/server
zk: internal/sys/sock jute proto internal/security/sasl
zk/certs: internal/security/certs internal/security/tlsconf
zk/kerberos: zk internal/security/jaas internal/security/kerberos
zk/recipes: proto zk
internal/cli/terminal: ; golang.org/x/term
internal/ops/words:
internal/ops/top: internal/ops/words internal/cli/terminal internal/observe/usage
internal/ops/progress: ; golang.org/x/term
internal/ops/subtree: proto zk internal/ops/progress
internal/cli/shell: internal/ops/progress internal/ops/subtree internal/sys/vfs proto zk internal/security/certs internal/security/jaas internal/security/kerberos internal/security/secret internal/config internal/consensus/quorum internal/cli/terminal; golang.org/x/term
internal/ops/doctor: internal/server/ensemble internal/consensus/zab internal/data/lineage proto zk internal/security/acl internal/config/seclibs internal/server internal/sys/memlimit internal/config/shellenv internal/security/tlsconf internal/server/admin internal/security/certs internal/config internal/ops/progress internal/consensus/quorum internal/server/replica internal/ops/words internal/data/storage internal/data/tree internal/sys/vfs
internal/cli/zkserver: internal/config internal/server internal/data/storage internal/sys/vfs
internal/ops/inspect: proto internal/sys/memlimit internal/server/replica internal/data/storage internal/data/tree internal/sys/vfs
internal/ops/past: proto internal/sys/memlimit internal/config/shellenv internal/config internal/ops/inspect internal/ops/progress internal/server/replica internal/data/storage internal/data/tree internal/sys/vfs
internal/ops/undo: proto zk internal/security/acl internal/ops/past internal/ops/progress internal/ops/subtree internal/data/tree
internal/ops/history: proto internal/observe/audit internal/ops/inspect internal/ops/past internal/data/tree
internal/cli/zktoolkit: jute proto internal/data/storage internal/sys/vfs; github.com/spf13/pflag
internal/ops/backup: internal/data/lineage proto internal/ops/past internal/ops/progress internal/server/replica internal/ops/words internal/data/storage internal/data/tree internal/sys/vfs
cmd/paddock: internal/cli/terminal internal/ops/top internal/observe/usage internal/config/seclibs internal/config/shellenv internal/ops/history internal/ops/doctor internal/ops/undo internal/ops/backup internal/sys/vfs proto internal/ops/past internal/ops/progress internal/web/adminhttp internal/web/exporter internal/ops/inspect internal/cli/zktoolkit internal/observe/audit internal/cli/zkserver internal/server/admin internal/ops/words auth/token internal/security/secret zk internal/cli/shell internal/config internal/config/image internal/observe/logging internal/sys/memlimit internal/sys/procs internal/server; github.com/spf13/cobra github.com/spf13/pflag

internal/test/testdns:
internal/test/testlog:
internal/test/testport:
internal/test/testnet: internal/sys/sock
internal/test/servertest/process:
internal/test/servertest: internal/sys/sock internal/test/testlog internal/config internal/server internal/test/servertest/process internal/test/testnet internal/test/testport
zktest/internal/setup: internal/server
zktest: proto zk zktest/internal/setup internal/request/pipeline internal/server internal/test/servertest internal/test/testnet internal/sys/vfs
zktest/secure: zktest zktest/internal/setup internal/config/seclibs
internal/test/kdctest: internal/test/servertest/process internal/test/testport

internal/test/certtest: ; github.com/pavlo-v-chernykh/keystore-go/v4 software.sslmate.com/src/go-pkcs12
internal/test/golden: *
internal/test/consistency: *; github.com/anishathalye/porcupine
internal/test/sim: internal/data/lineage jute proto internal/security/acl internal/request/pipeline internal/data/session internal/data/tree internal/consensus/quorum internal/consensus/zab internal/test/consistency; github.com/anishathalye/porcupine
internal/test/sim/cmd: internal/test/sim
internal/test/crashtest: *
`

// fileOrder lists the non-test files of a package from the bottom up. A file may
// use only what it and the files before it declare, so the package can be read
// in this order. order_test.go has the check.
var fileOrder = map[string]string{
	"internal/request/prepare": "path.go state.go inflight.go step.go request.go prepare.go limits.go znodes.go multi.go sessions.go",
	"internal/request/reply":   "encode.go stats.go budget.go queue.go",
	"internal/request/query":   "query.go znodes.go multi.go watches.go",
	"internal/request/pipeline": `scheduler.go throttle.go options.go gauge.go ops.go
		client.go request.go audit.go usage.go answer.go queue.go auth.go frames.go flight.go notify.go digest.go execute.go
		pipeline.go lease.go stats.go measure.go submit.go handshake.go resume.go sessions.go
		leader.go remote.go learner.go relay.go leaderless.go match.go roles.go restore.go expiry.go hasten.go
		apply.go reader.go lifecycle.go`,
	"internal/request/conn": `options.go listen.go foreign.go log.go input.go transport.go records.go secured.go
		conn.go tls.go handshake.go reader.go serve.go table.go server.go`,
	"jute": `text.go jute.go`,

	"internal/server/ensemble": `queue.go budget.go packets.go ballots.go options.go view.go applier.go disk.go upstream.go batch.go alarm_linux.go alarm_other.go
		node.go verdict.go oracle.go locate.go sync.go replace.go receive.go leadership.go
		measure.go send.go listen.go lineage.go role.go requests.go loop.go
		driver.go health.go observers.go handover.go restore.go`,
	"internal/server/replica": `flush.go staged.go keeper.go recover.go inspect.go backup.go changes.go kept.go single.go restore.go lineage.go`,
}

// noClock lists the packages that get the time from their callers and never read a clock.
var noClock = []string{"internal/observe/meter", "jute", "proto", "internal/security/acl", "internal/request/prepare", "internal/request/query", "internal/consensus/quorum", "internal/data/session", "internal/data/tree", "internal/data/watch",
	"internal/observe/usage", "internal/consensus/zab", "internal/test/sim"}

// pure lists the packages that are functions of what they are given: the same
// events give the same answers, in a simulation as on a machine.
var pure = []string{"internal/data/lineage", "internal/consensus/quorum", "internal/consensus/zab"}

// mayStart lists every function that starts a goroutine, with what it is for.
// docs/architecture.md describes their owners.
var mayStart = map[string]string{
	"internal/ops/words Asker.Ask":   "an end of the context ends the wait for an answer",
	"cmd/paddock startUnlessStopped": "the start, so that a signal can end it",
	"cmd/paddock unpackInput":        "reads standard input, while an interrupt ends the wait",
	"cmd/paddock runServer":          "processors follow the load, the collector follows the limits",
	"cmd/paddock serverSignals":      "SIGQUIT and SIGHUP",

	"internal/request/conn Server.accept":      "the plain loop of a connection",
	"internal/request/conn Server.Close":       "resets the remaining connections when the context ends",
	"internal/request/conn conn.Flush":         "the rest of a write that the transport did not accept at once",
	"internal/request/conn conn.Hangup":        "the last replies of a closing connection",
	"internal/request/conn secured.CloseWrite": "the last record of TLS, which may block",
	"internal/request/conn newSecured":         "a TLS handshake, whose large stack ends with it",

	"internal/request/rounds group.addWorker": "a worker",
	"internal/request/rounds newGroup":        "the watchdog, which adds a worker to a stalled round",

	"internal/consensus/peernet port.serve":     "accepts on a port between servers",
	"internal/consensus/peernet port.accept":    "the handshake of a connection, then its reader",
	"internal/consensus/peernet port.handshake": "closes the connection when the context ends",
	"internal/consensus/peernet Ballots.dial":   "a dial, then the reader of an election connection",
	"internal/consensus/peernet Ballots.keep":   "the writer of an election connection",
	"internal/consensus/peernet Ballots.Reset":  "opens the election port again",
	"internal/consensus/peernet Links.register": "a dial, then the reader of a link",
	"internal/consensus/peernet link.run":       "the writer of a link",
	"internal/consensus/peernet dialAny":        "dials one of several addresses; cancels the silent ones",

	"internal/server/ensemble start":             "the loop; reads the oracle's file",
	"internal/server/ensemble runLoop":           "the timer, which queues a Tick",
	"internal/server/ensemble disk.start":        "the disk",
	"internal/server/ensemble applier.start":     "the applier",
	"internal/server/ensemble node.probe":        "searches the log for a learner",
	"internal/server/ensemble node.locate":       "resolves the names of a new membership",
	"internal/server/ensemble node.lost":         "reports a lost election connection after a delay",
	"internal/server/ensemble role.adopt":        "moves the client port",
	"internal/server/ensemble Driver.awaitEpoch": "ends the wait when the driver stops",
	"internal/server/ensemble Driver.handOver":   "ends the wait when the driver stops",

	"internal/ops/subtree Each":         "requests that share round trips",
	"internal/cli/shell shell.readFile": "reads a file or a pipe, while an interrupt ends the wait",

	"internal/ops/words Report": "one for each server that it asks",

	"internal/ops/top follow":                      "polls, while the screen answers keys",
	"internal/ops/top poll":                        "one for each server that it asks",
	"internal/cli/terminal OpenScreen":             "reads the keyboard",
	"internal/request/pipeline shared.Usage":       "the timer that rotates and ends the recording for top",
	"internal/request/pipeline shared.rotateUsage": "the same timer",

	"internal/security/kerberos Login.Start": "asks the KDC for tickets, and renews them",
	"internal/security/kerberos kdcs.try":    "an end of the context closes the connection to the KDC",

	"internal/cli/zkserver Instance.Start": "an end of the context ends the wait for the server",
	"internal/web/httpport Open":           "a port of the admin server or of the exporter",

	"internal/security/certs Load":              "reloads the stores; warns of their end",
	"internal/security/certs Source.shakeHands": "the accepting end of a handshake in memory",

	"cmd/paddock panicOnFatalSignals": "SIGABRT and its like",

	"internal/observe/logging NewWriter": "writes the log, whose reader may be slow",

	"internal/request/pipeline repeat":                  "expiry of sessions; the reaper of containers",
	"internal/request/pipeline system.Go":               "for the others of this package",
	"internal/request/pipeline Pipeline.Drain":          "an end of the context ends the wait for the last requests",
	"internal/request/pipeline Client.sleep":            "ends the wait after failed authentications",
	"internal/request/pipeline Client.startDrain":       "reads that had to wait behind a write",
	"internal/request/pipeline Client.answerForApplier": "a long read that the applier came to before a write",
	"internal/request/reply Budget.discard":             "the collector, for what large answers leave",
	"internal/request/pipeline system.AfterFunc":        "for the others of this package",

	"internal/server/replica NewKeeper":    "snapshots; purge",
	"internal/server/replica Single.start": "flush and commit",

	"internal/server Server.serveClients": "the client port",
	"internal/server quotaLog":            "a log line out of the tree's lock",

	"internal/data/storage startPadder":  "zeros ahead of the log's end",
	"internal/data/storage Log.rollFile": "truncates and closes a finished log",

	"internal/sys/vfs Watcher.set": "the warning of a call that hangs",

	"internal/ops/doctor inParallel": "asks one server, or dials one port",

	"internal/data/tree arena.release": "the collector, for what large values leave",

	"internal/cli/shell shell.readLine": "reads standard input, while an interrupt ends the wait for a line",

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
var testTools = []string{"internal/test/consistency", "internal/test/crashtest", "internal/test/golden", "internal/test/kdctest", "internal/test/servertest", "internal/test/servertest/process", "internal/test/sim", "internal/test/testport",
	"internal/test/testdns", "internal/test/testlog", "internal/test/testnet", "zktest"}

const module = "paddock"

// TestMain runs the tests in the root of the repository.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		panic(err)
	}
	m.Run()
}

type source struct {
	pkg, name string // the folder and the file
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
