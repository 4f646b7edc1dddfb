// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/creack/pty"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

// A mistake is a server with /app, /app/a and /app/b, on which a test follows what undo prints.
type mistake struct {
	*testing.T
	server        *servertest.Server
	author, other *zk.Client
	since         proto.Zxid
	output        string // of the last command
}

const untouched = "/app=good /app/a=good /app/b=good"

func newMistake(t *testing.T) *mistake {
	t.Parallel()
	m := &mistake{T: t, server: startServer(t, paddock("server"))}
	m.author, m.other = m.login("author"), m.login("other")
	m.do(m.other, put("/app", "good"), put("/app/a", "good"), put("/app/b", "good"))
	m.beginsNow()
	return m
}

func (m *mistake) login(user string) *zk.Client { return loggedIn(m.T, m.server.Addr(), user) }

func (m *mistake) beginsNow() { m.since = m.other.LastZxid() + 1 }

func put(path, data string) zk.Op    { return zk.CreateOp(path, []byte(data), zk.OpenACL, 0) }
func change(path, data string) zk.Op { return zk.SetOp(path, []byte(data), zk.AnyVersion) }
func drop(path string) zk.Op         { return zk.DeleteOp(path, zk.AnyVersion) }
func lock(path string) zk.Op         { return zk.CreateOp(path, nil, zk.OpenACL, zk.Ephemeral) }

func (m *mistake) do(c *zk.Client, ops ...zk.Op) {
	m.Helper()
	for _, op := range ops {
		_, err := c.Async(m.Context(), op).Wait()
		must(m, err)
	}
}

func (m *mistake) args(line string) []string {
	line = strings.ReplaceAll(line, "AUTHOR", m.author.SessionID().String())
	return append(strings.Fields(line), "--since", m.since.String(), "--from", m.server.ConfigFile(),
		"--server", m.server.Addr())
}

func (m *mistake) undo(line string, status int) {
	m.Helper()
	m.run(m.args("undo "+line), status)
}

func (m *mistake) run(args []string, status int) {
	m.Helper()
	cmd := paddock(args...)
	cmd.Stdin = strings.NewReader("y\n")
	out, _ := cmd.CombinedOutput()
	m.output = string(out)
	if got := cmd.ProcessState.ExitCode(); got != status {
		m.Fatalf("%s: status %d, want %d:\n%s", args, got, status, out)
	}
}

// printed returns what the group of pattern matches in the last output.
func (m *mistake) printed(pattern string) string {
	m.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(m.output)
	if match == nil {
		m.Fatalf("no %q in:\n%s", pattern, m.output)
	}
	return match[len(match)-1]
}

// follow runs the command that the last output has after the given words.
func (m *mistake) follow(words string, moreFlags ...string) {
	m.Helper()
	line := strings.ReplaceAll(m.printed(words+`: paddock ([^)\n]+)`), "'", "")
	m.run(append(strings.Fields(line), moreFlags...), 0)
}

func (m *mistake) expect(want string) {
	m.Helper()
	var got []string
	must(m, subtree.Walk(m.Context(), m.other, "/", subtree.Reading{Data: true}, func(n *subtree.Node) error {
		if n.Path != "/" && !strings.HasPrefix(n.Path, proto.ZookeeperPath) {
			got = append(got, n.Path+"="+string(n.Data))
		}
		return n.Denied
	}))
	slices.SortFunc(got, func(a, b string) int { return strings.Compare(pathOf(a), pathOf(b)) })
	if strings.Join(got, " ") != want {
		m.Errorf("the tree is %q, want %q, after:\n%s", got, want, m.output)
	}
}

func pathOf(entry string) string {
	path, _, _ := strings.Cut(entry, "=")
	return path
}

func TestUndoAsksBeforeRevertingAnApplication(t *testing.T) {
	for name, owns := range map[string]func(m *mistake, app *zk.Client){
		"before the range": func(m *mistake, app *zk.Client) {
			m.do(app, lock("/lock"))
			m.since = app.LastZxid() + 1
		},
		"for a moment": func(m *mistake, app *zk.Client) { m.do(app, lock("/lock")) },
	} {
		t.Run(name, func(t *testing.T) {
			m := newMistake(t)
			app := m.login("author")
			owns(m, app)
			m.do(app, drop("/lock"), drop("/app/b"), put("/app/order", "paid"))
			const damaged = "/app=good /app/a=BAD /app/order=paid"

			m.undo("/app", 1)
			m.printed("check --since")
			m.do(m.author, change("/app/a", "BAD"))
			servertest.Await(t, "both sessions in the client log", func() bool {
				out, _ := paddock("history", "/app", "--user", "author", "--from", m.server.ConfigFile()).Output()
				return strings.Count(string(out), "\n") == 3
			})
			m.undo("/app --values --creates --address 127.0.0.1", 1)
			m.undo("/app --values --creates --user author", 1)
			m.printed("applications.*\n  session=" + app.SessionID().String())
			m.expect(damaged)
			m.follow("only the other sessions")
			m.expect("/app=good /app/a=good /app/order=paid")

			m.undo("/app --creates --session "+app.SessionID().String(), 0)
			m.expect(untouched)
		})
	}
}

func TestEphemeralZnodeOutsideTheRangeNeedsNoConsent(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, lock("/lock"), drop("/lock"), drop("/app/a"))
	m.since = m.author.LastZxid()
	m.do(m.author, lock("/lock"), drop("/lock"))
	m.undo("/app --until "+m.since.String(), 0)
	m.expect(untouched)
}

func TestSessionNarrowsAUser(t *testing.T) {
	m := newMistake(t)
	m.do(m.login("author"), drop("/app/b"))
	m.do(m.author, drop("/app/a"))
	servertest.Await(t, "both sessions in the client log", func() bool {
		out, _ := paddock("history", "/app", "--user", "author", "--from", m.server.ConfigFile()).Output()
		return strings.Count(string(out), "\n") == 2
	})
	m.undo("/app --user author --session AUTHOR", 0)
	m.expect("/app=good /app/a=good")
}

func TestAdviceWhenTheZnodeExistsAgain(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"), drop("/app/b"), drop("/app"))
	m.do(m.other, put("/app", "default"), put("/app/new", "theirs"))
	m.undo("/app --session AUTHOR", 3)
	m.follow("left /app: it exists again.*")
	m.expect(untouched + " /app/new=theirs")
}

func TestAdviceWhenTheZnodeWasReplaced(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"), put("/app/a", "BAD"), drop("/app/b"))
	m.undo("/app", 3)
	m.follow("To undo again")
	m.expect(untouched)
}

func TestAdviceWhenTheValueWouldBeExposed(t *testing.T) {
	m := newMistake(t)
	closed := []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.1"}}
	m.do(m.other, zk.SetACLOp("/app/a", closed, zk.AnyVersion))
	m.beginsNow()
	m.do(m.author, change("/app/a", "BAD"))
	m.do(m.other, zk.SetACLOp("/app/a", zk.OpenACL, zk.AnyVersion))
	m.undo("/app --values", 3)
	m.do(m.other, zk.SetACLOp(m.printed(`close the ACL of (\S+), and undo again`), closed, zk.AnyVersion))
	m.follow("To undo again")
	m.expect(untouched)
}

func TestAdviceWhenAContainerTookThePath(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"), drop("/app/b"), drop("/app"))
	m.do(m.other, zk.CreateContainerOp("/app", nil, zk.OpenACL))
	m.undo("/app --session AUTHOR", 3)
	must(t, paddock("cli", "-server", m.server.Addr(), "deleteall", m.printed(`left (\S+): .*deleteall`)).Run())
	m.follow("and run")
	m.expect(untouched)
}

func TestAdviceWhenAnEphemeralZnodeTookThePath(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"))
	owner := m.login("owner")
	m.do(owner, lock("/app/a"))
	m.undo("/app", 3)
	m.printed("left /app/a: .*stop its owner, and undo again")
	must(t, owner.Close())
	m.follow("To undo again")
	m.expect(untouched)
}

func TestAdviceWhenAnEphemeralZnodeWasDeleted(t *testing.T) {
	m := newMistake(t)
	owner := m.login("owner")
	m.do(owner, lock("/app/lock"))
	m.do(m.author, drop("/app/lock"), drop("/app/a"))
	m.undo("/app", 3)
	m.printed("left /app/lock: .*only its owner can recreate it")
	m.do(owner, lock("/app/lock"))
	m.undo("/app", 0)
	m.expect(untouched + " /app/lock=")
}

func TestAdviceWhenTheZnodeIsUnreadable(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, change("/app/a", "BAD"))
	m.do(m.other, zk.SetACLOp("/app/a", zk.CreatorAllACL, zk.AnyVersion))
	m.undo("/app --values", 3)
	m.printed("left /app/a: .*undo again with a login")
	m.follow("To undo again", "--auth", "digest:other:secret")
	m.expect(untouched)
}

func TestAdviceWhenAMoveTookSeveralTransactions(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, put("/new", "good"), put("/new/a", "good"), put("/new/b", "good"))
	m.do(m.author, drop("/app/a"), drop("/app/b"), drop("/app"))
	m.undo("/new --creates", 3)
	m.expect("/new=good /new/a=good /new/b=good")
	m.follow("left /new/a: .*to revert the move")
	m.expect(untouched)
}

func TestMoveThatTheRangeCutsOff(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, put("/new", "good"), drop("/app/a"))
	m.undo("/new --creates --until "+m.since.String(), 3)
	m.follow("to revert the move")
	m.expect(untouched)
}

func TestMoveThatWritesElsewhereAfterTheRange(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, put("/c", "good"))
	m.do(m.author, put("/d", "good"), drop("/app/a"), drop("/app/b"))
	m.undo("/c --creates --until "+m.since.String(), 3)
	m.expect("/app=good /c=good /d=good")
	m.follow("to revert the move")
	m.expect(untouched)
}

func TestMoveWithinThePathThatTheRangeCutsOff(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, put("/app/c", "good"), drop("/app/a"))
	m.undo("/app --creates --until "+m.since.String(), 3)
	m.expect("/app=good /app/b=good /app/c=good")
	m.follow("left /app/c: .*to revert the move")
	m.expect(untouched)
}

func TestRangeThatEndsInTheMiddleOfACopy(t *testing.T) {
	for _, root := range []string{"/", "/new"} {
		t.Run(root, func(t *testing.T) {
			m := newMistake(t)
			m.do(m.author, put("/new", ""), put("/new/a", "good"))
			until := m.author.LastZxid().String()
			m.do(m.author, put("/new/b", "good"), drop("/app/a"), drop("/app/b"))
			m.undo(root+" --creates --until "+until, 3)
			m.expect("/app=good /new= /new/a=good /new/b=good")
			m.follow("left /new/a: .*to revert the move")
			m.expect(untouched)
		})
	}
}

func TestLaterDeletionsWithinThePathThatAreNoMove(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, lock("/app/lock"), put("/app/marker", ""), put("/app/c", "good"))
	until := m.author.LastZxid().String()
	m.do(m.author, put("/app/later", ""), drop("/app/later"), drop("/app/marker"), drop("/app/lock"))
	m.do(m.author, drop("/app/b"), put("/app/b", "good"))
	m.do(m.other, drop("/app/a"))
	m.undo("/app --creates --session AUTHOR --until "+until, 0)
	m.expect("/app=good /app/b=good")
}

func TestTakeBackRestoresACopyWhoseOriginalAnotherSessionDeleted(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, put("/new", "good"))
	m.do(m.other, drop("/app/a"))
	m.undo("/new --creates", 0)
	m.expect("/app=good /app/b=good")
	m.follow("To take this back")
	m.expect("/app=good /app/b=good /new=good")
}

func TestOwnLockOrMarkerIsNoMove(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, lock("/lock"), put("/marker", ""), put("/app/c", "BAD"), drop("/marker"), drop("/lock"))
	until := m.author.LastZxid().String()
	m.do(m.author, change("/app/a", "unrelated"), put("/other", ""))
	m.do(m.author, drop("/other"))
	m.undo("/app --creates --session AUTHOR --until "+until, 0)
	m.expect("/app=good /app/a=unrelated /app/b=good")
}

func TestNoPointIsAdvisedIfOthersWroteBetweenTheDeletions(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"))
	m.do(m.other, change("/app/b", "newer"))
	m.do(m.author, drop("/app/b"), drop("/app"))
	m.do(m.other, zk.CreateContainerOp("/app", nil, zk.OpenACL))
	m.undo("/app --session AUTHOR", 3)
	m.printed("a point from paddock history")
}

func TestAdviceForSeveralPeopleAsksFirst(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"))
	m.do(m.other, drop("/app/b"))
	m.do(m.login("app"), lock("/lock"), drop("/app"))
	m.undo("/app -n", 0)
	m.printed("only the other sessions: .* -i --dry-run")
}

func TestAdviceNamesEveryOtherKind(t *testing.T) {
	for _, first := range []string{"", "--values", "--acls", "--creates"} {
		t.Run(first, func(t *testing.T) {
			m := newMistake(t)
			m.do(m.author, change("/app/a", "BAD"), drop("/app/b"), put("/app/c", ""), change("/app/c", "BAD"),
				zk.SetACLOp("/app/a", slices.Concat(zk.OpenACL, zk.CreatorAllACL), zk.AnyVersion))
			line := "/app --session AUTHOR " + first
			out, _ := paddock(m.args("undo -n " + line)...).CombinedOutput()
			m.output = string(out)
			m.undo(line+" "+m.printed("to revert that too, add (.*)"), 0)
			m.expect(untouched)
			list, _, err := m.other.GetACL(t.Context(), "/app/a")
			if err != nil || !slices.Equal(list, zk.OpenACL) {
				t.Errorf("the ACL is %v: %v", list, err)
			}
		})
	}
}

func TestAdviceWhenTheAuthorChangedItsOwnZnode(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, put("/app/c", ""), put("/app/c/child", ""), change("/app/c/child", "BAD"))
	m.undo("/app --creates", 3)
	m.printed("left /app/c: a child of it stays\nleft /app/c/child: it may have been changed")
	m.undo("/app --creates "+m.printed("to revert that too, add (.*)"), 0)
	m.expect(untouched)
}

func TestAdviceAfterAnUndoWasTakenBack(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, change("/app/a", "BAD"), drop("/app/b"), put("/app/c", "BAD"),
		zk.SetACLOp("/app", slices.Concat(zk.OpenACL, zk.CreatorAllACL), zk.AnyVersion))
	m.do(m.other, put("/app/flag", "on"))
	m.undo("/app --values --acls --creates --force", 0)
	m.expect(untouched)
	m.follow("To take this back")
	m.expect("/app=good /app/a=BAD /app/c=BAD /app/flag=on")

	m.undo("/app --values --acls --creates --session AUTHOR", 3)
	m.printed("left /app: its ACL was changed again\nleft /app/a: its value was changed again\n" +
		"left /app/b: a client deleted it later\nleft /app/c: it may have been changed")
	m.follow("their sessions too")
	m.expect(untouched + " /app/flag=on")
}

func TestLaterChangeOfAColleagueIsNamedButNotOffered(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, change("/app/a", "BAD"), change("/app/b", "BAD"))
	m.do(m.other, change("/app/a", "theirs"), change("/app/b", "theirs"))
	m.do(m.author, change("/app/b", "WORSE"))
	app := m.login("app")
	m.do(m.author, change("/app", "BAD"))
	m.do(app, lock("/lock"), change("/app", "busy"), change("/app", "BAD"), drop("/lock"))
	m.undo("/app --values --session AUTHOR", 3)
	m.printed("  session=" + m.other.SessionID().String() + " set=2")
	m.printed("  session=" + app.SessionID().String() + " set=2")
	m.printed("left /app/b: another author changed it between")
	if strings.Contains(m.output, "their sessions too") {
		t.Error(m.output)
	}
	m.expect("/app=BAD /app/a=theirs /app/b=theirs")
}

func TestTakeBackIncludesCreatedParents(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"), drop("/app/b"), drop("/app"))
	m.undo("/app/a", 0)
	m.follow("To take this back")
	m.expect("")
}

func TestTakeBackOfARollbackFromABackup(t *testing.T) {
	m := newMistake(t)
	backup := filepath.Join(t.TempDir(), "backup")
	m.run([]string{"backup", "--from", m.server.ConfigFile(), backup}, 0)
	m.do(m.author, change("/app/a", "new"))
	m.run([]string{"restore", "--path", "/app", "--at", (m.since - 1).String(), "--from", backup, "--force",
		"--server", m.server.Addr()}, 0)
	m.expect(untouched)
	m.output = strings.Replace(m.output, "ZOO_CFG", m.server.ConfigFile(), 1)
	m.follow("To take this back")
	m.expect("/app=good /app/a=new /app/b=good")
}

func TestSummaryOnATerminal(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, change("/app/a", "good"), drop("/app/a"), drop("/app/b"))
	m.do(m.other, put("/app/a", "good"))
	for _, want := range []string{"1 created, 1 versions raised, in 1 transaction\r\nTo take this back: ",
		"0 changes\r\nNothing to do: "} {
		cmd := paddock(m.args("undo /app")...)
		cmd.Env = append(os.Environ(), "TERM=dumb")
		screen, err := pty.Start(cmd)
		must(t, err)
		out, _ := io.ReadAll(screen) // Linux reports the end as EIO
		must(t, cmd.Wait())
		must(t, screen.Close())
		if !strings.Contains(string(out), want) {
			t.Errorf("got %q, want %q", out, want)
		}
	}
}

func TestPathRelativeToAChrootIsRefused(t *testing.T) {
	m := newMistake(t)
	m.do(m.author, drop("/app/a"))
	wantPast(t, m.server.ConfigFile(), fmt.Sprintf("undo /a --since 1h --server %s/app", m.server.Addr()), 1,
		"*specify the full path*")
	wantPast(t, m.server.ConfigFile(), "diff app.json", 2, "*usage*", "*paddock cli diff FILE")
}
