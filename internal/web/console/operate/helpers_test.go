// SPDX-License-Identifier: Apache-2.0

package operate_test

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/wordstest"
	"paddock/internal/web/adminhttp"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type keys = map[string]string

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func options(more keys) servertest.Options {
	all := keys{"4lw.commands.whitelist": "*,hand", "admin.enableServer": "true", "admin.serverPort": "0"}
	maps.Copy(all, more)
	return servertest.Options{Settings: all}
}

// startEnsemble starts three members, whose lines have their client addresses.
func startEnsemble(t *testing.T) *servertest.Ensemble {
	e := servertest.NewEnsemble(t, "ppp", options(keys{"flushDelay": "1"})) // without a delay, a write takes no virtual time
	for i, s := range e.Servers {
		e.Members[i] += ";" + s.Addr()
	}
	e.Start()
	return e
}

func create(t *testing.T, c *zk.Client, path, data string, acl []zk.ACL) {
	t.Helper()
	_, err := c.Create(t.Context(), path, []byte(data), acl, 0)
	must(t, err)
}

// startAdmin starts the admin server of s, and returns its URL.
func startAdmin(t *testing.T, s *servertest.Server) string {
	t.Helper()
	cfg, err := config.Load(config.Source{File: s.ConfigFile()})
	must(t, err)
	admin, err := adminhttp.StartOn(testnet.ListenFunc(t), s.Local(), cfg, slog.New(slog.NewTextHandler(&s.Log, nil)), new(slog.LevelVar))
	must(t, err)
	t.Cleanup(admin.Close)
	return admin.URL()
}

// withAdmin starts the admin server of s, and a console that knows it.
func withAdmin(t *testing.T, s *servertest.Server, opt console.Options) *consoletest.Client {
	t.Helper()
	e := consoletest.Ensemble(t, "default", s.Addr())
	e.Admin, opt.Ensembles = []string{startAdmin(t, s)}, []*api.Ensemble{e}
	return consoletest.Start(t, opt)
}

// apacheWith returns an ensemble of one server, which answers the words of a whitelist as Apache's.
func apacheWith(t *testing.T, whitelist string) *api.Ensemble {
	dial := wordstest.Dial(func(_, word string) string {
		if whitelist != "*" && !strings.Contains(whitelist, word) {
			return word + " is not executed because it is not in the whitelist.\n"
		}
		return "Zookeeper version: 3.9.5-293c895a, built on 2026-02-11\nZxid: 0x1\nMode: standalone\n"
	})
	e := consoletest.Ensemble(t, "default", "127.0.0.1:2181")
	e.Login.Dialer = func(ctx context.Context, addr string) (net.Conn, error) { return dial(ctx, "tcp", addr) }
	return e
}
