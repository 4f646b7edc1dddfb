// SPDX-License-Identifier: Apache-2.0

package provenance_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

type site struct{ *testing.T }

func (s site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func options(dir string) servertest.Options {
	return servertest.Options{OnDisk: true, DataDir: dir, Settings: map[string]string{"preAllocSize": "64", "forceSync": "no"}}
}

// start starts a server on dir, or on a new directory, and calls change.
func (s site) start(dir string, changes ...string) *servertest.Server {
	time.Sleep(time.Second) // so that no two servers have equal transactions
	server := servertest.Start(s.T, options(dir))
	s.change(server, changes...)
	return server
}

// change creates each /PATH, deletes each -/PATH, and sets each =/PATH.
func (s site) change(server *servertest.Server, changes ...string) {
	time.Sleep(time.Second)
	c := servertest.Connect(s.T, server.Addr())
	defer c.Close()
	for _, change := range changes {
		op := map[byte]zk.Op{'/': zk.CreateOp(change, nil, zk.OpenACL, 0), '-': zk.DeleteOp(change[1:], -1), '=': zk.SetOp(change[1:], nil, -1)}
		_, err := c.Multi(s.Context(), op[change[0]])
		s.must(err)
	}
}

func (s site) backUp(server *servertest.Server) string {
	dir := s.TempDir()
	_, err := backup.ToDir(s.Context(), backup.Options{FS: vfs.OS, DataDir: server.DataDir, Fast: true, NoTrial: true, Uncommitted: true}, dir)
	s.must(err)
	return dir
}

func (s site) restore(from string, at past.Moment) string {
	dir := s.TempDir()
	_, err := backup.RestoreDir(s.Context(), &past.Files{DataDir: from}, at, dir, "", backup.RestoreOptions{})
	s.must(err)
	return dir
}

func (s site) want(want evidence.Relation, dir string, server *servertest.Server) {
	s.Helper()
	w := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(s.T)}
	c := servertest.Connect(s.T, server.Addr())
	defer c.Close()
	got, err := provenance.Relate(s.Context(), &past.Files{DataDir: dir}, provenance.OfSession(c, w, "/"))
	if err != nil || got.Relation != want {
		s.Errorf("got %+v, %v; want %s", got, err, want)
	}
}

func TestRelate(t *testing.T) {
	for name, test := range map[string]func(site){
		"its own files, though all is deleted": func(s site) {
			server := s.start("", "/a", "-/a")
			s.want(evidence.Same, server.DataDir, server)
		},
		"its backup": func(s site) {
			server := s.start("", "/a")
			dir := s.backUp(server)
			s.change(server, "=/a", "/b")
			s.want(evidence.Related, dir, server)
		},
		"its backup without a znode in common": func(s site) {
			server := s.start("", "/a")
			dir := s.backUp(server)
			s.change(server, "-/a", "/a")
			s.want(evidence.Unproven, dir, server)
		},
		"the backup that it was restored from, to a znode that was deleted later": func(s site) {
			dir := s.backUp(s.start("", "/a", "-/a"))
			s.want(evidence.Related, dir, s.start(s.restore(dir, past.AtZxid(2)), "/b"))
		},
		"its earlier files, whose logs are from before a restore from another ensemble": func(s site) {
			snapshots, _ := filepath.Glob(filepath.Join(s.restore(s.backUp(s.start("", "/a", "=/a")), past.Moment{}), "version-2", "snapshot.*"))
			snapshot, err := os.Open(snapshots[0])
			s.must(err)
			defer snapshot.Close()
			server := s.start("", "/x", "/y")
			before := s.backUp(server)
			_, err = server.Local().Restore(s.Context(), snapshot, func([]zk.ACL) error { return nil })
			s.must(err)
			dir := s.TempDir()
			s.must(os.CopyFS(dir, os.DirFS(server.DataDir)))
			s.want(evidence.Related, dir, server)
			s.want(evidence.Foreign, before, server)
		},
		"another server with the same znodes at the same zxids": func(s site) {
			s.want(evidence.Foreign, s.start("", "/a").DataDir, s.start("", "/a"))
		},
		"a server that is further than an empty one": func(s site) {
			s.want(evidence.Foreign, s.start("", "/a", "/b").DataDir, s.start(""))
		},
		"a restored copy that is further": func(s site) {
			server := s.start("", "/a")
			s.want(evidence.Diverged, s.start(s.restore(s.backUp(server), past.Moment{}), "/b").DataDir, server)
		},
		"a restored copy that the original has overtaken": func(s site) {
			server := s.start("", "/a", "/b")
			staging := s.start(s.restore(s.backUp(server), past.Moment{}), "=/a")
			s.change(server, "=/a", "=/b", "/c", "/d")
			s.want(evidence.Diverged, staging.DataDir, server)
		},
		"a damaged backup": func(s site) {
			server := s.start("", "/a")
			dir := s.backUp(server)
			s.must(os.WriteFile(filepath.Join(dir, "log.1"), []byte("this is not a log, but long enough"), 0o600))
			s.want(evidence.Unproven, dir, server)
		},
		"lineages decide where no znode is left": func(s site) {
			var members []*servertest.Server
			var backups []string
			for range 2 {
				e := servertest.NewEnsemble(s.T, "pp", options(""))
				e.Start()
				leader := e.Server(e.Leader())
				s.change(leader, "/a", "-/a")
				members, backups = append(members, leader), append(backups, s.backUp(leader))
			}
			s.want(evidence.Related, backups[0], members[0])
			s.want(evidence.Foreign, backups[1], members[0])
		},
	} {
		t.Run(name, func(t *testing.T) { testnet.Bubble(t, func(t *testing.T) { test(site{t}) }) })
	}
}

func TestFilesOfApachesServer(t *testing.T) {
	const dir = "../../../data/storage/testdata/rolled-standalone/data"
	eldest, err := provenance.Eldest(vfs.OS, dir+"/version-2/snapshot.42")
	site{t}.must(err)
	for created, want := range map[provenance.Txn]evidence.Relation{eldest: evidence.Related, {Zxid: eldest.Zxid, Time: eldest.Time + 1}: evidence.Foreign} {
		server := provenance.Server{Sample: func(context.Context) (provenance.Sample, error) {
			return provenance.Sample{Zxid: proto.Zxid(1) << 32, Created: []provenance.Txn{created}}, nil
		}}
		if got, err := provenance.Relate(t.Context(), &past.Files{DataDir: dir}, server); err != nil || got.Relation != want {
			t.Errorf("got %+v, %v; want %s", got, err, want)
		}
	}
}
