// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestRestoredMemberAmongLiveOnes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start(2, 3)
		create(t, connect(t, e.Addr(e.Leader())), 3, "/n", 1, 0)
		e.Kill(2)
		e.Kill(3)
		dir := e.Server(1).DataDir
		_, err := backup.RestoreDir(t.Context(), &past.Files{DataDir: e.Server(3).DataDir}, past.Moment{}, dir, dir, backup.RestoreOptions{})
		must(t, err)
		e.Start(1) // writes its zoo.cfg
		e.Stop(1)
		text := offline(t).finds(files(e), "error lineage .*zoo1.cfg: lineage .* mismatch with server.2 .*: server.1 .* has data restored")
		has(t, text, `\n\s+Copied or restored files can be the newer data, .* To keep the data of server.2 `)

		e.Start()
		e.Server(1).Log.Await(t, "stays out")
		newClinic(t, "server", "peers").finds(e.Addr(1), "error lineage .*: it stays out of its ensemble .* mismatch: server.1 .* has data restored")

		e.Stop(1)
		must(t, os.WriteFile(filepath.Join(dir, "version-2", datadir.LineageFile), []byte("?"), 0o600))
		offline(t).finds(e.Server(1).ConfigFile(), "error lineage .*not a valid lineage file")
	})
}

// The doctor compares the transactions of a member without epoch files, as its leader would.
func TestSeededMember(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, other := servertest.NewEnsemble(t, "ppp", options()), servertest.NewEnsemble(t, "pp", options())
		for _, each := range []*servertest.Ensemble{e, other} {
			each.Start()
			create(t, connect(t, each.Addr(each.Leader())), 3, "/n", 1, 0)
			time.Sleep(time.Second) // the followers catch up
			for _, s := range each.Servers {
				s.Kill()
			}
		}
		seed := func(from *servertest.Server) {
			dir := filepath.Join(e.Server(1).DataDir, "version-2")
			must(t, os.RemoveAll(dir))
			must(t, os.CopyFS(dir, os.DirFS(filepath.Join(from.DataDir, "version-2"))))
			for _, name := range []string{datadir.LineageFile, datadir.CurrentEpoch, datadir.AcceptedEpoch} {
				must(t, os.Remove(filepath.Join(dir, name)))
			}
		}
		// The member's own logs, epoch files and note stay beside a later snapshot of the other ensemble.
		theirs := &past.Files{DataDir: other.Server(1).DataDir}
		state, err := theirs.Tree(t.Context(), past.Moment{})
		must(t, err)
		defer state.Close()
		_, err = backup.WriteSnapshot(t.Context(), state.Tree, state.Zxid+100, e.Server(1).DataDir, progress.Or(nil))
		must(t, err)
		offline(t).finds(files(e), "error lineage .*zoo1.cfg: server.1 .* has a higher zxid .* does not describe")
		e.Start(2, 3)
		e.Leader()
		const resyncOnlyIt = `resync\s+server.1\s`
		has(t, newClinic(t, "server", "peers").finds(files(e), "error lineage .*zoo1.cfg: .* cannot be verified"), resyncOnlyIt)
		e.Start(1)
		e.Server(1).Log.Await(t, "resync server 1")
		staysOut := "error lineage .*: it stays out of its ensemble: server.* does not describe its current data$"
		has(t, newClinic(t, "server", "peers").finds(files(e), staysOut), resyncOnlyIt)
		for _, s := range e.Servers {
			s.Kill()
		}

		seed(other.Server(1))
		offline(t).finds(files(e), "error lineage .*zoo1.cfg: lineage .* mismatch")
		seed(e.Server(2))
		offline(t).finds(files(e))
	})
}

// A snapshot has no header of its last transaction, so only the note can show that transaction.
func TestHistoryFindsTheEndOfItsSnapshot(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(datadir.Files(dir), 0o700))
	files, err := storage.OpenSource(vfs.OS, dir, dir)
	must(t, err)
	end := lineage.Txn{Zxid: 1<<32 | 7, Time: 77, Sum: 1}
	member := &history{files: files, last: end.Zxid, snapshotEnd: end}
	for want, noted := range map[lineage.Relation]lineage.Txn{
		lineage.Prefix:   end,
		lineage.Foreign:  {Zxid: end.Zxid, Time: 78, Sum: 1},
		lineage.Unproven: {},
	} {
		leader := &history{files: files, last: end.Zxid, snapshotEnd: noted}
		if got := member.relationTo(leader); got != want {
			t.Errorf("beside the note %v the relation is %s, want %s", noted, got, want)
		}
	}
}

// No znode and no log of the members 3 to 5 shows where the files of member 1 come from. The log of member 2 does.
func TestAnyMemberProvesACopy(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppppp", options("forceSnapshotSync=true"))
		e.Start(1, 2, 3)
		connect(t, e.Addr(e.Leader())).Close()
		time.Sleep(time.Second) // virtual time: it ends only after the followers have logged the session
		e.Start(4, 5)
		e.Kill(3)
		must(t, os.RemoveAll(datadir.Files(e.Server(3).DataDir)))
		e.Start(3)
		e.Leader()
		for _, s := range e.Servers {
			s.Kill()
		}
		for _, name := range []string{datadir.LineageFile, datadir.CurrentEpoch, datadir.AcceptedEpoch} {
			must(t, os.Remove(filepath.Join(datadir.Files(e.Server(1).DataDir), name)))
		}
		offline(t).finds(files(e))
	})
}

// The usual advice, to start a majority, would not end this wait.
func TestRecoveryThatWaits(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options())
		e.Start()
		create(t, connect(t, e.Addr(e.Leader())), 3, "/n", 1, 0)
		time.Sleep(time.Second) // the followers catch up
		for _, s := range e.Servers {
			s.Kill()
		}
		files := datadir.Files(e.Server(1).DataDir)
		text, err := os.ReadFile(filepath.Join(files, datadir.LineageFile))
		must(t, err)
		var note lineage.Lineage
		must(t, json.Unmarshal(text, &note))
		must(t, datadir.WriteLineage(vfs.OS, files, note.Request([]int64{1, 2, 3}, nil)))
		e.Start(1)
		e.Server(1).Log.Await(t, "recovery is blocked")
		found := newClinic(t, "peers").finds(e.Addr(1), `error server .*: its recovery is blocked: the voters \[2 3\] may have newer data`)
		has(t, found, `\n\s+Start them with this version`)
	})
}

func TestSecondEnsemble(t *testing.T) {
	for name, whitelist := range map[string]string{"all words": "*", "the default words": "srvr"} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) { findsSecondEnsemble(t, whitelist) })
		})
	}
}

// findsSecondEnsemble lets server 3 go on with a list of itself, and without a write of the others.
func findsSecondEnsemble(t *testing.T, whitelist string) {
	e := servertest.NewEnsemble(t, "ppp", options("standaloneEnabled=false", "4lw.commands.whitelist="+whitelist))
	e.Start()
	create(t, connect(t, e.Addr(e.Leader())), 1, "/both", 1, 0)
	time.Sleep(time.Second) // the followers catch up
	view := e.Server(3).Local().Tree().View(0)
	shared := view.Zxid()
	view.Close()
	e.Stop(3)
	create(t, connect(t, e.Addr(e.Leader())), 1, "/majority", 1, 0)
	e.Kill(1)
	e.Kill(2)
	all := e.Members
	file := e.Server(3).ConfigFile()
	write(t, file, strings.NewReplacer(all[0]+"\n", "", all[1]+"\n", "").Replace(read(t, file)))
	e.Start(3)
	create(t, connect(t, e.Addr(e.Leader())), 1, "/minority", 1, 0)
	e.Stop(3) // or the others would wait for an operator
	e.Start(1, 2)
	create(t, connect(t, e.Addr(1)), 1, "/later", 1, 0)
	e.Start(3)
	leader := int(e.Server(1).Local().Health().Leader)

	sides := map[int]string{leader: `\[1 2 3\]`, 3: `\[3\]`}
	for sid, other := range map[int]int{leader: 3, 3: leader} {
		e.Server(sid).Log.Await(t, "a second ensemble serves beside this one")
		want := fmt.Sprintf("a second ensemble serves beside it \\(split brain\\): server %d leads the voters %s, and server %d leads the voters %s. "+
			"Both sides have the writes up to zxid %s. Later writes exist only on the side that accepted them",
			other, sides[other], sid, sides[sid], shared)
		has(t, newClinic(t, "peers").finds(e.Addr(sid), "error lineage "+e.Addr(sid)+": "+want), "Back up both .* and stop the other")
	}
	newClinic(t).finds(e.Addr(), "error lineage .*split brain")

	e.Stop(3)
	time.Sleep(time.Minute) // virtual time: the last report of server 3 runs out
	newClinic(t, "peers").finds(e.Addr(leader))
}

func TestFailbackIsOneFinding(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", options("standaloneEnabled=false"))
		e.Start()
		create(t, connect(t, e.Addr(e.Leader())), 1, "/both", 1, 0)
		time.Sleep(time.Second) // the followers catch up
		e.Stop(3)
		create(t, connect(t, e.Addr(e.Leader())), 1, "/stale", 1, 0)
		e.Kill(1)
		e.Kill(2)
		file := e.Server(3).ConfigFile()
		fullList := read(t, file)
		write(t, file, strings.NewReplacer(e.Members[0]+"\n", "", e.Members[1]+"\n", "").Replace(fullList))
		e.Start(3)
		create(t, connect(t, e.Addr(e.Leader())), 1, "/outage", 1, 0)
		check := func(c *clinic, targets string) {
			t.Helper()
			text := c.finds(targets, "error lineage .* server.3 .* continued without server.1 .* server.2 .* "+
				"has the same lineage .* as server.1")
			has(t, text, `To keep the data of server.3 \(127.0.0.1\), stop server.1 .* normal choice .* To keep the data of server.1 .* loses every write`)
		}
		check(newClinic(t, "server", "peers"), files(e))

		e.Start(1, 2)
		time.Sleep(time.Minute)
		check(newClinic(t), files(e))

		e.Stop(3)
		write(t, file, fullList)
		e.Start(3)
		time.Sleep(time.Minute)
		check(newClinic(t), e.Addr(3, 1, 2))
	})
}

func TestFencedContainerGetsCommandsForTheImage(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "p", options("standaloneEnabled=false"))
		e.Start()
		create(t, connect(t, e.Addr(e.Leader())), 1, "/n", 1, 0)
		e.Stop(1)
		file := filepath.Join(e.Server(1).DataDir, "version-2", datadir.LineageFile)
		fenced, err := lineage.Decode([]byte(read(t, file)))
		must(t, err)
		fenced.ReplacedBy = &lineage.Replacement{ID: "successor", Server: 2}
		write(t, file, string(fenced.Encode()))

		conf := t.TempDir()
		write(t, filepath.Join(conf, "zoo.cfg"), read(t, e.Server(1).ConfigFile()))
		c := offline(t)
		c.Env = func(name string) string { return map[string]string{"ZOO_CONF_DIR": conf}[name] }
		text := c.finds(filepath.Join(conf, "zoo.cfg"), "error lineage .* a recovery has replaced")
		has(t, text, `"paddock backup --from '?\Q`+filepath.Join(conf, "zoo.cfg")+`\E'? --uncommitted -"`)
		has(t, text, `"paddock container recover --take-back".* remove this container and its data volumes`)
	})
}
