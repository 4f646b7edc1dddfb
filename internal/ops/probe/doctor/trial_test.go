// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// These tests let paddocks pose as Apache's servers. TestTrial of interop/ensemble has the real ones.

// asApache rewrites the version in the answer to srvr.
type asApache struct {
	net.Conn
	release string
}

func (c asApache) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	copy(b, bytes.Replace(b[:n], []byte("3.9.5-paddock-"), []byte(c.release+"-apache0-"), 1))
	return n, err
}

// trialClinic takes all servers but the fourth for Apache's of a release with five characters.
func trialClinic(t *testing.T, e *servertest.Ensemble, release string, skip ...string) *clinic {
	c := newClinic(t, skip...)
	dial := c.dial
	c.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil || addr == e.Addr(4) {
			return conn, err
		}
		return asApache{conn, release}, nil
	}
	return c
}

// startTrial starts three voters, and an observer that they do not list.
func startTrial(e *servertest.Ensemble, extra string) {
	own := e.Members[3]
	e.Members = e.Members[:3]
	e.Start(1, 2, 3)
	e.Leader()
	e.Members, e.Extra = append(e.Members, own), extra
	e.Start(4)
	e.Leader()
}

const (
	sameTree      = "trial .*: the tree is the same"
	withoutDigest = "digest.enabled=false"
)

func TestTrialOnAQuietEnsemble(t *testing.T) {
	for name, settings := range map[string][]string{
		"digests":              {apachesWords},
		"default whitelist":    {"4lw.commands.whitelist=srvr"},
		"no digests":           {apachesWords, withoutDigest},
		"no digests, no words": {"4lw.commands.whitelist=srvr", withoutDigest},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				e := servertest.NewEnsemble(t, "pppo", options(settings...))
				startTrial(e, "4lw.commands.whitelist=*")
				create(t, connect(t, e.Addr(4)), 20, "/n", 1000, 0)
				report := trialClinic(t, e, "3.8.6").finds(e.Addr())
				has(t, report, sameTree+".*\ntrial .*: 25 znodes take [2-9]\\d KiB of memory.*\ntrial .*: no finding stands")
				if strings.Contains(report, "every 128 transactions") {
					t.Errorf("digests are unchecked:\n%s", report)
				}
				has(t, trialClinic(t, e, "3.8.6", "digests").finds(e.Addr()), "the tree was not compared")
				has(t, trialClinic(t, e, "3.9.3").finds(e.Addr(), "warning server .* log with holes"), `settle \[server\]`)
			})
		})
	}
}

// The observer begins with other data than the voters, at the same zxid.
func TestTrialWithAnotherTree(t *testing.T) {
	for setting, want := range map[string][]string{
		"digest.enforce=false": {"error digests .* after .* differed.*; .* differs from the leader's at zxid"},
		withoutDigest:          {"error digests .* its znode /.* differs from that of"},
	} {
		t.Run(setting, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				history := func(size int) string {
					e := servertest.NewEnsemble(t, "p", options("standaloneEnabled=false", setting))
					e.Start()
					create(t, connect(t, e.Addr(e.Leader())), 3, "/n", size, 0)
					e.Stop(1)
					dir := filepath.Join(e.Server(1).DataDir, "version-2")
					write(t, filepath.Join(dir, storage.CurrentEpoch), "1")
					write(t, filepath.Join(dir, storage.AcceptedEpoch), "1")
					must(t, os.Remove(filepath.Join(dir, datadir.LineageFile)))
					return dir
				}
				histories := []string{history(1), history(2)}
				e := servertest.NewEnsemble(t, "pppo", options("4lw.commands.whitelist=srvr", setting))
				for i, s := range e.Servers {
					must(t, os.CopyFS(filepath.Join(s.DataDir, "version-2"), os.DirFS(histories[i/3])))
				}
				startTrial(e, "4lw.commands.whitelist=*")
				has(t, trialClinic(t, e, "3.8.6").finds(e.Addr(), want...), `the trees differ(.*\n){2}.*settle \[digests\]`)
			})
		})
	}
}

func TestTrialWithClosedZnodes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pppo", options("4lw.commands.whitelist=srvr", withoutDigest))
		startTrial(e, "4lw.commands.whitelist=*")
		_, err := connect(t, e.Addr(4)).Create(t.Context(), "/closed", nil, []zk.ACL{{Perms: 1, Scheme: "ip", ID: "192.0.2.1"}}, 0)
		must(t, err)
		has(t, trialClinic(t, e, "3.8.6").finds(e.Addr()),
			`(?s)the tree was not compared in full.*ACLs prevent .* 1 znode`)
	})
}
