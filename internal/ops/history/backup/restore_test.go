// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/sys/memlimit"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/adminhttp"
	"paddock/proto"
	"paddock/zk"
)

func wantChildren(t *testing.T, want string, servers ...*servertest.Server) {
	t.Helper()
	for _, s := range servers {
		children, err := connect(t, s).Children(t.Context(), "/")
		if slices.Sort(children); err != nil || strings.Join(children, " ") != want+" zookeeper" {
			t.Errorf("server %d has %v (%v), want %s", s.ID, children, err, want)
		}
	}
}

func empty(t *testing.T, s *servertest.Server) {
	must(t, errors.Join(s.Stop(), os.RemoveAll(filepath.Join(s.DataDir, versionDir))))
}

func startAdmin(t *testing.T, s *servertest.Server) (addr string) {
	cfg, err := config.Load(config.Source{File: s.ConfigFile()})
	must(t, err)
	cfg.Admin.Port = testnet.Of(t).Port()
	a, err := adminhttp.StartOn(testnet.ListenFunc(t), s.Local(), cfg, slog.New(slog.DiscardHandler), new(slog.LevelVar))
	must(t, err)
	t.Cleanup(a.Close)
	return fmt.Sprint("127.0.0.1:", cfg.Admin.Port)
}

func TestRestoreEndsAChain(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, dir := servertest.Start(t, settings()), t.TempDir()
		kept, undone := create(t, s, "/kept"), create(t, s, "/undone")
		backUp(t, ofServer(t, s), dir)
		empty(t, s)
		restoreDir(t, dir, past.AtZxid(kept), s.DataDir)
		must(t, s.Start())
		later := create(t, s, "/later")
		if _, err := ToDir(t.Context(), ofServer(t, s), dir); later <= undone || !errors.Is(err, ErrGap) {
			t.Errorf("%s follows %s; %v", later, undone, err)
		}
		chains := map[proto.Zxid]string{undone: dir, later: t.TempDir()}
		backUp(t, ofServer(t, s), chains[later])
		for z, want := range map[proto.Zxid]string{undone: "kept undone", later: "kept later"} {
			empty(t, s)
			restoreDir(t, chains[z], past.AtZxid(z), s.DataDir)
			must(t, s.Start())
			wantChildren(t, want, s)
		}
	})
}

func TestEnsemble(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, dir := servertest.NewEnsemble(t, "ppp", settings()), t.TempDir()
		e.Start()
		old := e.Leader()
		first := create(t, e.Server(old), "/first")
		backUp(t, ofServer(t, e.Server(old)), dir)

		// Another member continues the backup in the next epoch, before and after its first write.
		e.Stop(old)
		leader := e.Server(e.Leader())
		backUp(t, ofServer(t, leader), dir)
		second, third := create(t, leader, "/second"), create(t, leader, "/third")
		if r := backUp(t, ofServer(t, leader), dir); r.Full || r.First != first || r.Last != third {
			t.Fatalf("%+v, want %s to %s", r, first, third)
		}
		_, err := ToDir(t.Context(), ofServer(t, e.Server(old)), t.TempDir())
		wantError(t, err, "--uncommitted")

		// One member is restored, one is empty, and one was forgotten.
		forgotten := 6 - old - leader.ID
		e.Stop(forgotten)
		empty(t, leader)
		empty(t, e.Server(old))
		restoreDir(t, dir, past.AtZxid(second), e.Server(old).DataDir)
		e.Start(old, leader.ID)
		e.Leader()
		e.Start(forgotten)
		e.Server(forgotten).Log.Await(t, "stays out")
		empty(t, e.Server(forgotten))
		e.Start(forgotten)
		e.Leader()
		wantChildren(t, "first second", e.Servers...)

		// A running ensemble: a closed port and the followers come before the leader.
		to := control.Admin{Dial: testnet.NetDial(t), Authorization: "ip", Servers: []string{fmt.Sprint("127.0.0.1:", testnet.Of(t).Port())}}
		for i := range 3 {
			to.Servers = append(to.Servers, startAdmin(t, e.Server((e.Leader()+i)%3+1)))
		}
		follower := to
		follower.Servers = to.Servers[1:2]
		advice := fmt.Sprintf("the leader is server %d: run the command on its host, 127.0.0.1", e.Leader())
		_, err = RestoreOnline(t.Context(), &past.Files{DataDir: dir}, past.AtZxid(first), follower, RestoreOptions{})
		wantError(t, err, advice)
		_, err = follower.Followers(t.Context())
		wantError(t, err, advice)
		_, err = RestoreOnline(t.Context(), &past.Files{DataDir: dir, Warn: func(text string) {
			if strings.Contains(text, "ensemble") {
				t.Errorf("the backup that the ensemble was restored from gets the warning %q", text)
			}
		}}, past.AtZxid(first), to, RestoreOptions{})
		must(t, err)
		e.Leader()
		wantChildren(t, "first", e.Servers...)
	})
}

func TestSingleServersBackupFillsAnEnsemble(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, e := servertest.Start(t, settings()), servertest.NewEnsemble(t, "ppp", settings())
		restoreDir(t, s.DataDir, past.AtZxid(create(t, s, "/kept")), e.Server(1).DataDir)
		e.Start(1, 2)
		e.Leader()
		wantChildren(t, "kept", e.Servers[:2]...)
	})
}

func TestRestoredMembersStartInAnyOrder(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, from := servertest.NewEnsemble(t, "ppp", settings()), recorded(t, "trunc-after")
		for _, s := range e.Servers {
			restoreDir(t, from, past.AtZxid(0x100000001), s.DataDir)
		}
		e.Start(2, 3)
		if z := create(t, e.Server(e.Leader()), "/new"); z.Epoch() <= epochsSkipped {
			t.Errorf("the first write is %s", z)
		}
		e.Start(1)
		e.Leader()
		wantChildren(t, "new", e.Servers...)
	})
}

func TestOnlineRefusesApachesServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		apache := testnet.ServeHTTP(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				t.Error("Apache's server got the snapshot")
			}
			fmt.Fprintf(w, `{"version": "3.9.5-0, built on 2026-01-01 00:00 UTC", "command": %q, "error": null}`, path.Base(r.URL.Path))
		})
		s := servertest.Start(t, settings())
		create(t, s, "/kept")
		for _, servers := range [][]string{{apache}, {startAdmin(t, s), apache}} {
			_, err := RestoreOnline(t.Context(), &past.Files{DataDir: early(t)}, past.Moment{}, control.Admin{Dial: testnet.NetDial(t), Servers: servers, Authorization: "ip"}, RestoreOptions{})
			wantError(t, err, "not paddock")
		}
		wantChildren(t, "kept", s)
	})
}

func TestOnlineNeedsRights(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca, opt := certtest.NewCA(t), settings()
		maps.Copy(opt.Settings, ca.Keys("ssl.quorum.", ca.Issue("server", certtest.Hosts("localhost"))))
		opt.Settings["admin.enableServer"], opt.Settings["admin.forceHttps"] = "true", "true"
		opt.Hooks.Security = seclibs.Libraries{}
		s := servertest.Start(t, opt)
		at, _, c := past.AtZxid(create(t, s, "/kept")), create(t, s, "/undone"), connect(t, s)
		must(t, c.AddAuth(t.Context(), "digest", []byte("root:secret")))
		_, err := c.SetACL(t.Context(), "/", []zk.ACL{{Perms: proto.PermAll, Scheme: "auth"}}, -1)
		must(t, err)
		addr := startAdmin(t, s)
		restore := func(server, auth string) error {
			to := control.Admin{Dial: testnet.NetDial(t), Servers: []string{server}, Authorization: auth, TLS: func(string) *tls.Config { return ca.Client(nil) }}
			_, err := RestoreOnline(t.Context(), &past.Files{DataDir: s.DataDir}, at, to, RestoreOptions{})
			return err
		}
		wantError(t, restore(addr, "ip"), "403 Forbidden: run the command as root")
		wantError(t, restore(addr, "digest root:wrong"), "403 Forbidden: wrong password")
		wantError(t, restore("http://"+addr, "ip"), "admin.forceHttps=true, use HTTPS")
		wantError(t, restore(addr+"/elsewhere", "ip"), "not from an admin server; if admin.commandURL")
		must(t, restore(addr, "digest root:secret"))
		wantChildren(t, "kept", s)
	})
}

func TestRestoreOverwritesNothing(t *testing.T) {
	from, used, fresh := &past.Files{DataDir: early(t)}, t.TempDir(), t.TempDir()
	must(t, os.CopyFS(filepath.Join(used, versionDir), os.DirFS(from.DataDir)))
	for _, c := range []struct{ dataDir, logDir, problem string }{
		{used, fresh, "is not empty"},
		{fresh, used, "is not empty"},
		{from.DataDir, fresh, "is a backup"},
		{filepath.Join(fresh, versionDir), fresh, "version-2"},
	} {
		_, err := RestoreDir(t.Context(), from, past.Moment{}, c.dataDir, c.logDir, RestoreOptions{})
		wantError(t, err, c.problem)
	}
}

func TestClaim(t *testing.T) {
	from, dir, server := &past.Files{DataDir: early(t)}, filepath.Join(t.TempDir(), "new", "backup"), t.TempDir()
	restoreDir(t, from.DataDir, past.Moment{}, server)
	for _, wrong := range []string{server, filepath.Join(server, versionDir)} {
		_, err := Claim(wrong)
		wantError(t, err, "a server's directory")
	}
	unlock, err := Claim(dir)
	must(t, err)
	defer unlock()
	_, err = Claim(dir)
	wantError(t, err, "the same lock")
	_, err = RestoreDir(t.Context(), from, past.Moment{}, t.TempDir(), dir, RestoreOptions{})
	wantError(t, err, "the same lock")
}

func TestRestoreBeforeDamage(t *testing.T) {
	dir := recorded(t, "rolled-standalone")
	damage(t, dir, "log.5e")
	restoreDir(t, dir, past.AtZxid(0x50), t.TempDir())
}

func TestRestoreLeavesMemoryForTheServer(t *testing.T) {
	from, to := &past.Files{DataDir: early(t)}, t.TempDir()
	from.Memory.Available = func() int64 { return 30 << 20 }
	if _, err := RestoreDir(t.Context(), from, past.Moment{}, to, to, RestoreOptions{}); err != memlimit.ErrLow || names(t, to) != "paddock.lock" {
		t.Errorf("%v, with %q", err, names(t, to))
	}
}

// endsWithFile is a context that has ended once a file exists.
type endsWithFile struct {
	context.Context
	pattern string
}

func (c endsWithFile) Err() error {
	if found, _ := filepath.Glob(c.pattern); len(found) > 0 {
		return context.Canceled
	}
	return nil
}

func TestInterruptedRestoreLeavesNothing(t *testing.T) {
	to := t.TempDir()
	ctx := endsWithFile{t.Context(), filepath.Join(to, "*", versionDir, "*")}
	_, err := RestoreDir(ctx, &past.Files{DataDir: early(t)}, past.Moment{}, to, to, RestoreOptions{})
	if !errors.Is(err, context.Canceled) || names(t, to) != "paddock.lock" {
		t.Errorf("%v, with %q", err, names(t, to))
	}
}
