// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/cli/shell"
	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

// TestToolsAgainstACLModel runs the commands in this process and replaces its output, so it cannot be parallel.
func TestToolsAgainstACLModel(t *testing.T) {
	t.Setenv("GOGC", "100") // or undo would tune the collector
	replace(t, &followMemory, func(context.Context) {})
	output, err := os.OpenFile(filepath.Join(t.TempDir(), "output"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	must(t, err)
	defer output.Close()

	seed, cases, played := testutil.Seed(t), testutil.Cases(300, 2000), 0
	seen := map[string]int{}
	for i := range cases {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			played++
			servertest.Bubble(t, func(t *testing.T) {
				newStage(t, drawCase(seed, uint64(i)), output).play(seen)
			})
		})
	}
	t.Log(seen)
	if played < cases { // -run has chosen some
		return
	}
	for _, outcome := range modelOutcomes {
		if seen[outcome] < cases/300 {
			t.Errorf("only %d of %d cases have the outcome %q", seen[outcome], cases, outcome)
		}
	}
}

// modelOutcomes must all occur. Otherwise, tools that refuse everything or close everything would pass.
var modelOutcomes = []string{
	"cp wrote", "mv wrote", "import wrote", "undo wrote", "restore wrote",
	"console cp wrote", "console mv wrote", "console import wrote", "console undo wrote", "console restore wrote",
	"wrote in a chroot", "wrote with two logins", "wrote without the list", "refused without the list",
	"refused for permissions", "needed consent", "closed a copy", "removed a reader of a new value",
}

func replace[T any](t *testing.T, variable *T, value T) {
	old := *variable
	*variable = value
	t.Cleanup(func() { *variable = old })
}

// A stage is the server of a case, and the tools around it.
type stage struct {
	*aclCase
	t      *testing.T
	server *servertest.Server
	dial   zk.Dialer
	web    *consoletest.Client
	output *os.File

	file         string     // for an import
	since, until proto.Zxid // of the first and the last state of the history
	undoneZxid   proto.Zxid
	tree         modelTree // as of the transaction last
	last         proto.Zxid
	madeUp       map[string]zk.ACL // an entry that a znode of tree may have only during a run
	fingerprint  string            // of the console's last preview
}

func newStage(t *testing.T, c *aclCase, output *os.File) *stage {
	s := &stage{aclCase: c, t: t, output: output, dial: testnet.Dialer(t), madeUp: map[string]zk.ACL{}}
	s.server = servertest.Start(t, servertest.Options{OnDisk: c.readsHistory(), Settings: map[string]string{
		"acl.subtrees": strings.Join(c.list, ","), "4lw.commands.whitelist": "srvr", "forceSync": "no",
		"preAllocSize": "0", "DigestAuthenticationProvider.superDigest": superuser.entry(0).ID,
	}})
	if c.unknownList {
		s.dial = withoutList(s.dial)
	}
	s.writeHistory()
	if c.console {
		s.startConsole()
	}
	return s
}

// withoutList makes a server respond to the request for its list as earlier releases do.
func withoutList(dial zk.Dialer) zk.Dialer {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		return listlessConn{conn}, nil
	}
}

type listlessConn struct{ net.Conn }

func (c listlessConn) Write(b []byte) (int, error) {
	return c.Conn.Write(bytes.ReplaceAll(b, []byte("/zookeeper/acl.subtrees"), []byte("/zookeeper/no-such-node")))
}

func (p principal) credential() string { return fmt.Sprintf("digest:%v:pw", p) }

func (p principal) entry(perms int32) zk.ACL {
	if p == anyone {
		return zk.ACL{Perms: perms, Scheme: "world", ID: "anyone"}
	}
	hash := sha1.Sum([]byte(p.String() + ":pw"))
	return zk.ACL{Perms: perms, Scheme: "digest", ID: p.String() + ":" + base64.StdEncoding.EncodeToString(hash[:])}
}

func (g grants) entries() (list []zk.ACL) {
	for who, perms := range g {
		if perms != 0 {
			list = append(list, principal(who).entry(perms))
		}
	}
	return list
}

// grantsOf skips the entries that admit nobody, and notes them in s.madeUp.
func (s *stage) grantsOf(at string, list []zk.ACL) (g grants) {
	delete(s.madeUp, at)
	for _, e := range list {
		name, _, _ := strings.Cut(e.ID, ":")
		switch who := slices.Index(principalNames[:], name); {
		case who >= 0 && principal(who).entry(e.Perms) == e:
			g[who] |= e.Perms
		case e.Perms == 0, e.Scheme == "digest" && slices.Contains(s.logins, principal(who)): // another algorithm
			s.madeUp[at] = e
		default:
			s.t.Fatalf("%v\nthe tool has made up the ACL entry %v", s.aclCase, e)
		}
	}
	return g
}

// writeHistory takes the server through the states of the case.
func (s *stage) writeHistory() {
	ctx := s.t.Context()
	c := servertest.Connect(s.t, s.server.Addr())
	defer c.Close()
	must(s.t, c.AddAuth(ctx, "digest", []byte("super:pw")))
	s.tree = modelTree{"/": {acl: grants{anyone: everyPerm}}}
	for i, next := range s.history {
		var ops []zk.Op
		for _, p := range s.tree.below("/") {
			if !next.has(p) {
				ops = append(ops, zk.DeleteOp(p, zk.AnyVersion))
			}
		}
		for _, p := range next.below("/") {
			switch was, z := s.tree[p], next[p]; {
			case !s.tree.has(p):
				ops = append(ops, zk.CreateOp(p, []byte(z.value), z.acl.entries(), 0))
			case was.value != z.value:
				ops = append(ops, zk.SetOp(p, []byte(z.value), zk.AnyVersion))
			case was.acl != z.acl:
				_, err := c.SetACL(ctx, p, z.acl.entries(), zk.AnyVersion)
				must(s.t, err)
			}
		}
		if ops != nil {
			_, err := c.Multi(ctx, ops...)
			must(s.t, err)
		}
		s.tree = next
		if i == s.undone {
			s.undoneZxid = c.LastZxid()
		}
		if i == 0 {
			s.since = c.LastZxid()
			s.export()
		}
	}
	s.until, s.last = c.LastZxid(), c.LastZxid()
}

var aclField = regexp.MustCompile(`,"acl":\[[^]]*\]|,"listed":true`)

// export makes the file of an import.
func (s *stage) export() {
	if s.tool != importTool {
		return
	}
	if s.edit == zkuiFormat {
		s.file = "/=added=added\n"
		for _, p := range s.tree.below(s.from)[1:] {
			relative := path.Join("/", strings.TrimPrefix(p, s.from))
			s.file += fmt.Sprintf("%s=%s=%s\n", path.Dir(relative), path.Base(relative), s.tree[p].value)
		}
		return
	}
	var file, complaints strings.Builder
	args := []string{"-server", s.server.Addr(), "-auth", superuser.credential(), "export", s.from}
	if status := shell.RunWith(s.t.Context(), s.dial, args, strings.NewReader(""), &file, &complaints); status != 0 {
		s.t.Fatalf("%v\nthe export fails: %s", s.aclCase, &complaints)
	}
	for line := range strings.Lines(file.String()) {
		switch {
		case s.edit == dropACL && strings.HasPrefix(line, fmt.Sprintf(`{"path":%q`, s.edited)):
			line = aclField.ReplaceAllString(line, "")
		case s.edit == addLine && line == "]}\n":
			line = fmt.Sprintf(`,{"path":%q,"data":"added"}]}`, s.edited)
		}
		s.file += line
	}
}

func (s *stage) startConsole() {
	e := consoletest.Ensemble(s.t, "default", s.server.Addr()+s.chroot)
	e.Login.Dialer = s.dial
	if s.readsHistory() {
		e.From = s.server.DataDir
	}
	s.web = consoletest.Start(s.t, console.Options{Ensembles: []*api.Ensemble{e}, Log: slog.New(slog.DiscardHandler)})
	for _, who := range s.logins {
		s.web.Header.Add("X-ZooKeeper-Auth", who.credential())
	}
}

// The ways to run a command.
type attempt int

const (
	dryRun attempt = iota
	withoutConsent
	withConsent
)

// play checks the invariants, and counts the outcomes in seen.
func (s *stage) play(seen map[string]int) {
	dry := s.run(dryRun)
	s.require(dry, !dry.wrote(), "all or nothing: the dry run has written")
	first := s.run(withoutConsent)
	if first.refused() {
		first = s.run(withConsent)
	}
	s.require(first, first.status == dry.status,
		fmt.Sprintf("all or nothing: the dry run had the status %d: %s", dry.status, dry.output))
	if isShell := !s.console && !s.readsHistory(); isShell && !first.refused() {
		s.require(dry, strings.Contains(dry.output, "needs --yes") == first.consent,
			"all or nothing: the dry run does not tell whether consent is needed")
	}
	isSuper := slices.Contains(s.logins, superuser)
	s.require(first, !(isSuper && s.isValid() && first.refused()), "all or nothing: the superuser is refused")
	for _, outcome := range first.outcomes() {
		seen[outcome]++
	}
	if first.refused() {
		return
	}

	second := s.run(withoutConsent)
	s.require(second, !second.wrote(), "idempotence: a second run has written")
	if second.refused() { // as it is if the target now exists, or the first run has locked the session out
		s.require(second, s.run(dryRun).refused(), "idempotence: a second run needs consent")
		s.require(second, !(isSuper && s.isValid() && (s.has("-f") || s.has("-k"))), "idempotence: a second run fails")
	}
}

func (r *modelRun) outcomes() (all []string) {
	add := func(happened bool, outcome string) {
		if happened && !slices.Contains(all, outcome) {
			all = append(all, outcome)
		}
	}
	add(r.wrote() && !r.console, string(r.tool)+" wrote")
	add(r.wrote() && r.console, "console "+string(r.tool)+" wrote")
	add(r.wrote() && r.chroot != "", "wrote in a chroot")
	add(r.wrote() && len(r.logins) > 1, "wrote with two logins")
	add(r.wrote() && r.unknownList, "wrote without the list")
	add(r.refused() && r.unknownList && slices.Contains(r.logins, superuser), "refused without the list")
	add(r.refused() && r.isValid(), "refused for permissions")
	add(r.wrote() && r.consent, "needed consent")
	for _, p := range r.written() {
		was, now := r.start()[p], r.end()[p]
		from, hasACL := r.sourceWithACL(p)
		add(hasACL && !r.start().has(p) && r.sourceTree()[from].acl.isOpen() && !now.acl.isOpen(), "closed a copy")
		add(was.value != now.value && was.acl.namesOtherThan(now.acl), "removed a reader of a new value")
	}
	return all
}

func (s *stage) require(r *modelRun, holds bool, violation string) {
	s.t.Helper()
	if holds {
		return
	}
	var states strings.Builder
	for i, state := range slices.Concat(s.history[:1], r.states) {
		fmt.Fprintf(&states, "%s:\n%v", []string{"the source", "the start", "then"}[min(i, 2)], state)
	}
	s.t.Fatalf("%s\n%v\nconsent %t, status %d: %s\n%s\n%s",
		violation, s.aclCase, r.consent, r.status, r.output, s.file, &states)
}

func (s *stage) run(how attempt) *modelRun {
	s.t.Helper()
	r := &modelRun{aclCase: s.aclCase, consent: how == withConsent}
	switch {
	case s.console:
		r.status, r.output = s.runConsole(how)
	case s.readsHistory():
		r.status, r.output = s.runCommand(how)
	default:
		r.status, r.output = s.runShell(how)
	}
	r.states = s.readLog()
	s.require(r, len(s.madeUp) == 0, fmt.Sprint("no invention: these entries stay: ", s.madeUp))
	if err := r.check(); err != nil {
		s.require(r, false, err.Error())
	}
	return r
}

func (s *stage) inChroot(p string) string { return cmp.Or(strings.TrimPrefix(p, s.chroot), "/") }

func (s *stage) runShell(how attempt) (status int, output string) {
	args := []string{"-server", s.server.Addr() + s.chroot}
	for _, who := range s.logins {
		args = append(args, "-auth", who.credential())
	}
	args = append(append(args, string(s.tool)), s.flags...)
	if how == dryRun {
		args = append(args, "-n")
	} else if how == withConsent && s.tool != mvTool { // a move replaces nothing
		args = append(args, "--yes")
	}
	source := s.inChroot(s.from)
	if s.tool == importTool {
		source = "-"
	}
	var text strings.Builder
	args = append(args, source, s.inChroot(s.to))
	return shell.RunWith(s.t.Context(), s.dial, args, strings.NewReader(s.file), &text, &text), text.String()
}

func (s *stage) runCommand(how attempt) (status int, output string) {
	args := []string{"--from", s.server.DataDir, "--server", s.server.Addr()}
	for _, who := range s.logins {
		args = append(args, "--auth", who.credential())
	}
	args = append(args, map[attempt][]string{dryRun: {"--dry-run"}, withConsent: {"--force"}}[how]...)
	newCommand := restoreCommand
	if s.tool == undoTool {
		newCommand = undoCommand
		args = append(args, s.to, "--since", (s.since + 1).String(), "--until", s.until.String())
		args = append(args, s.flags...)
	} else {
		args = append(args, "--path", s.to, "--at", s.since.String())
	}

	must(s.t, s.output.Truncate(0))
	stdout, stderr := os.Stdout, os.Stderr
	os.Stdout, os.Stderr, toolDialer = s.output, s.output, s.dial
	defer func() { os.Stdout, os.Stderr, toolDialer = stdout, stderr, nil }()
	cmd := newCommand()
	cmd.SetContext(s.t.Context())
	must(s.t, cmd.ParseFlags(args))
	must(s.t, cmd.ValidateArgs(cmd.Flags().Args()))
	failure := cmd.RunE(cmd, cmd.Flags().Args())
	if failure != nil {
		status = 1
	}
	if e, ok := errors.AsType[*exitError](failure); ok {
		status = e.code
	}
	text, err := os.ReadFile(s.output.Name())
	must(s.t, err)
	return status, fmt.Sprint(string(text), failure)
}

func (s *stage) runConsole(how attempt) (status int, output string) {
	route, fields := s.consoleRequest()
	fields["dryRun"] = how == dryRun
	if how == withConsent {
		fields["fingerprint"] = s.fingerprint
	}
	var body any = fields
	if s.tool == importTool {
		query := url.Values{}
		for name, value := range fields {
			query.Set(name, fmt.Sprint(value))
		}
		route, body = route+"?"+query.Encode(), []byte(s.file)
	}
	response := s.web.Do(http.MethodPost, "/api/v1/"+route, body)
	if response.Status >= http.StatusBadRequest {
		return 1, response.Body
	}
	var preview struct{ Fingerprint string }
	must(s.t, json.Unmarshal([]byte(response.Body), &preview))
	s.fingerprint = preview.Fingerprint
	return 0, response.Body
}

func (s *stage) consoleRequest() (route string, fields map[string]any) {
	to, existing := s.inChroot(s.to), "refuse"
	if s.has("-f") {
		existing = "overwrite"
	} else if s.has("-k") {
		existing = "keep"
	}
	fields = map[string]any{"target": to, "existing": existing, "noAcl": s.has("--no-acl"), "prune": s.has("--prune")}
	switch s.tool {
	case importTool:
		return "import", fields
	case cpTool:
		fields["path"] = s.inChroot(s.from)
		return "copy", fields
	case mvTool:
		return "move", map[string]any{"path": s.inChroot(s.from), "target": to}
	case restoreTool:
		return "history/restore", map[string]any{"path": to, "at": s.since.String()}
	}
	if s.route != "undo" {
		return "history/" + s.route, map[string]any{"path": to, "zxid": s.undoneZxid.String(), "earlier": true}
	}
	return "history/undo", map[string]any{
		"path": to, "since": (s.since + 1).String(), "until": s.until.String(), "values": s.has("--values"),
	}
}

// readLog returns the last known tree, and the tree after each later transaction that has written.
func (s *stage) readLog() []modelTree {
	states := []modelTree{s.tree}
	dir := datadir.Files(s.server.DataDir)
	files, err := s.server.Disk().ReadDir(dir)
	must(s.t, err)
	for _, f := range files {
		if !strings.HasPrefix(f.Name, "log.") {
			continue
		}
		_, err := storage.ReadLog(s.server.Disk(), filepath.Join(dir, f.Name), 0, func(e storage.Entry) error {
			if e.Zxid <= s.last {
				return nil
			}
			txn, err := e.Txn()
			if next := maps.Clone(s.tree); err == nil && s.apply(next, txn.Body) {
				states, s.tree = append(states, next), next
			}
			s.last = e.Zxid
			return err
		})
		must(s.t, err)
	}
	return states
}

// apply reports whether the transaction writes.
func (s *stage) apply(t modelTree, txn jute.Record) (writes bool) {
	switch txn := txn.(type) {
	case *proto.CreateTxn:
		t[txn.Path] = modelZnode{string(txn.Data), s.grantsOf(txn.Path, txn.ACL)}
	case *proto.SetDataTxn:
		t[txn.Path] = modelZnode{string(txn.Data), t[txn.Path].acl}
	case *proto.SetACLTxn:
		t[txn.Path] = modelZnode{t[txn.Path].value, s.grantsOf(txn.Path, txn.ACL)}
	case *proto.DeleteTxn:
		delete(t, txn.Path)
	case *proto.MultiTxn:
		for _, op := range txn.Ops {
			writes = !txn.Failed() && s.apply(t, op.Body) || writes
		}
		return writes
	default:
		return false
	}
	return true
}
