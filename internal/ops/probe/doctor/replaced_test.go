// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"paddock/internal/consensus/diag"
	"paddock/internal/data/storage"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

// plant adds a znode to a tree without a transaction, as a defect would.
func plant(s *servertest.Server, name string) {
	w := s.Local().Tree().Write(nil)
	w.ApplyOp(&proto.Txn{Zxid: 1}, proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: name, ACL: zk.OpenACL, ParentCversion: -1}})
	w.Close()
}

func TestTreeThatDiffersAndReplacedData(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		leader := e.Leader()
		odd := e.Server(leader%3 + 1)
		spoil := func(name string, until func() bool) {
			plant(odd, name)
			connect(t, e.Addr(leader))
			servertest.Await(t, "the verdict", until)
		}
		const gaveUp = "warning logs .*: at .* the server gave up its data up to zxid 0x.*: this server's tree differed"

		spoil("/stray", func() bool { h := odd.Local().Health(); return h.Serving && h.DigestStatus.Copied })
		e.Leader()
		newClinic(t).finds(e.Addr(), gaveUp, "note digests .* it has resynced from the leader")

		spoil("/again", func() bool { return odd.Local().Health().DigestStatus.Out() })
		has(t, newClinic(t, "peers").finds(odd.Addr(), "error digests .* so it stays out", gaveUp), "move its version-2")

		odd.Kill()
		text := offline(t).finds(odd.ConfigFile(), "error digests .* so it stays out", gaveUp)
		has(t, text, "on the leader's host, with a copy .*: paddock restore --from .*paddock.kept.* --admin")

		for note, want := range map[string]string{
			`{"differs":true}`:                      "no quorum has confirmed",
			`{"differs":true,"led":true}`:           "stepped down as leader",
			`{"differs":true,"excused":true}`:       "no quorum has confirmed",
			`{"differs":true,"brought_along":true}`: "differed from the leader's on joining",
		} {
			write(t, filepath.Join(odd.DataDir, "version-2", ".paddock.digest"), note)
			offline(t).finds(odd.ConfigFile(), "error digests .*"+want, gaveUp)
		}
	})
}

// The members that outvote a leader have counted differences, and are no suspects for that.
func TestMembersThatOutvotedTheirLeader(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		odd := e.Server(e.Leader())
		applied := func(s *servertest.Server) proto.Zxid {
			v := s.Local().Tree().View(0)
			defer v.Close()
			return v.Zxid()
		}
		var last proto.Zxid
		for _, s := range e.Servers {
			connect(t, s.Addr()) // a member counts no differences until its first snapshot has proved exact
			last = applied(s)
		}
		for _, s := range e.Servers { // or one would differ before the other, and be outvoted
			servertest.Await(t, "the sessions", func() bool { return applied(s) >= last })
		}
		for _, s := range e.Servers {
			if s != odd {
				plant(s, "/stray")
			}
		}
		connect(t, odd.Addr())
		servertest.Await(t, "the copy", func() bool { h := odd.Local().Health(); return h.Serving && h.DigestStatus.Copied })
		for _, s := range e.Servers {
			servertest.Await(t, "agreement", func() bool { h := s.Local().Health(); return h.Serving && !h.DigestStatus.Differs })
		}
		e.Leader()
		const sound = "note digests .* (it has resynced from the leader|mismatch with a previous leader)"
		newClinic(t).finds(e.Addr(), "warning logs .* gave up its data", sound, sound, sound)
	})
}

// backUpAndRestore takes a backup of s, makes a change through it, and restores the backup.
func backUpAndRestore(t *testing.T, s *servertest.Server, changed func()) {
	file, _, _, err := s.Local().Backup()
	must(t, err)
	defer file.Close()
	_, err = connect(t, s.Addr()).Create(t.Context(), "/lost", nil, zk.OpenACL, 0)
	must(t, err)
	changed()
	_, err = s.Local().Restore(t.Context(), file, func([]proto.ACL) error { return nil })
	must(t, err)
}

func TestRestoreIsNoMissingLog(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options())
		for range 3 {
			backUpAndRestore(t, s, func() {})
		}
		connect(t, s.Addr())
		must(t, os.RemoveAll(filepath.Join(s.DataDir, ".paddock.kept"))) // as after a day
		newClinic(t, "disk").finds(s.ConfigFile())

		logs, _ := filepath.Glob(filepath.Join(s.DataDir, "version-2", "log.*"))
		slices.SortFunc(logs, func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
		must(t, os.Remove(logs[1])) // between two restores
		newClinic(t, "disk").finds(s.ConfigFile(), "warning logs .* a log is missing")
	})
}

func TestRestoreExplainsWhatFollowersGaveUp(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		leader := e.Server(e.Leader())
		backUpAndRestore(t, leader, func() {
			for _, s := range e.Servers {
				must(t, connect(t, s.Addr()).Sync(t.Context(), "/"))
			}
		})
		for _, s := range e.Servers {
			servertest.Await(t, "the loss", func() bool { l, _ := filepath.Glob(s.DataDir + "/.paddock.kept/*/note.json"); return len(l) > 0 })
		}
		follower := e.Server(e.Leader()%3 + 1)
		const restored = "note logs .* a backup was restored"
		newClinic(t).finds(e.Addr(), restored, restored, restored)
		newClinic(t, "disk").finds(follower.ConfigFile()+","+e.Addr(), restored, restored, restored)
	})
}

func TestWhatARestoreExplains(t *testing.T) {
	now := time.Now()
	restored := &server{}
	restored.diag = &diag.Diagnostics{Replaced: []storage.ReplacedData{{Time: now, Zxid: 9, Why: storage.WhyRestored}}}
	e := &exam{servers: []*server{restored}}
	for name, k := range map[string]storage.ReplacedData{
		"an earlier loss":      {Time: now.Add(-time.Minute), Zxid: 9},
		"data written since":   {Time: now.Add(time.Minute), Zxid: 10},
		"a tree that differed": {Time: now, Zxid: 9, Why: storage.WhyDiffered},
	} {
		if e.restoreExplains(k) {
			t.Errorf("the restore explains %s", name)
		}
	}
}
