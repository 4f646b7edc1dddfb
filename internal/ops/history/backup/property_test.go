// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
)

// Backups run during a random history. A restore to a random zxid or time has the digest that the server
// had then, and a server that starts from it shows a client what the first one did. The test runs on real
// time and sockets, because a restore to a time compares the times of transactions with those of files.
func TestRestoreToRandomMoments(t *testing.T) {
	t.Parallel()
	seed := testutil.Seed(t)
	rng, opt := rand.New(rand.NewPCG(seed, 0)), settings()
	opt.Settings["snapshot.compression.method"] = []string{"", "gz", "snappy"}[rng.IntN(3)]
	s, dir := servertest.Start(t, opt), t.TempDir()
	seen := map[proto.Zxid]string{}
	for round := range 6 {
		c := connect(t, s)
		var wg sync.WaitGroup
		wg.Go(func() { writeAtRandom(t, c, rng, 60) })
		r, err := ToDir(t.Context(), ofServer(t, s), dir)
		if wg.Wait(); err != nil || r.Full != (round == 0) {
			t.Fatalf("round %d: %+v, %v", round, r, err)
		}
		text := dump(t, c, "/")
		if seen[c.LastZxid()] = text; rng.IntN(2) == 0 {
			c.Close()
		}
	}
	backUp(t, ofServer(t, s), dir)
	must(t, s.Stop())
	logged := transactions(t, s.DataDir)
	zxids := slices.Sorted(maps.Keys(seen))
	for range 20 {
		zxids = append(zxids, proto.Zxid(1+rng.IntN(len(logged))))
	}
	for _, z := range zxids {
		at, to := past.AtZxid(z), t.TempDir()
		if seen[z] == "" && rng.IntN(2) == 0 {
			for at = past.AtTime(time.UnixMilli(logged[z].Time)); logged[z+1].Time == logged[z].Time; {
				z++
			}
		}
		if r := restoreDir(t, dir, at, to); r.Zxid != z {
			t.Fatalf("%s is %s, want %s", at, r.Zxid, z)
		}
		checkRestored(t, to, logged[z].Digest.Tree, seen[z])
	}
}

func checkRestored(t *testing.T, dir string, digest uint64, text string) {
	t.Helper()
	state, err := (&past.Files{DataDir: dir}).Tree(t.Context(), past.Moment{})
	must(t, err)
	defer state.Close()
	v := state.Tree.View(0)
	defer v.Close()
	if v.Digest() != digest {
		t.Errorf("the digest is %#x, want %#x", v.Digest(), digest)
	}
	if opt := settings(); text != "" {
		opt.DataDir = dir
		if got := dump(t, connect(t, servertest.Start(t, opt)), "/"); got != text {
			t.Errorf("the restored server has\n%s\nwant\n%s", got, text)
		}
	}
}

// writeAtRandom ignores errors: a write that fails is a transaction too.
func writeAtRandom(t *testing.T, c *zk.Client, rng *rand.Rand, n int) {
	somewhere := func() string { return fmt.Sprintf("/%d/%d", rng.IntN(4), rng.IntN(3))[:2+2*rng.IntN(2)] }
	some := func() zk.Op {
		p, data := somewhere(), []byte(strconv.Itoa(rng.Int()))
		ops := []zk.Op{
			zk.CreateOp(p, nil, open, 0), zk.CreateOp(p, data, open, zk.CreateFlags(rng.IntN(4))), zk.CreateContainerOp(p, data, open),
			zk.CreateTTLOp(p, data, open, 0, time.Hour), zk.SetOp(p, data, -1), zk.SetOp(p, nil, -1), zk.DeleteOp(p, -1), zk.DeleteOp(p, -1),
		}
		return ops[rng.IntN(len(ops))]
	}
	for range n {
		switch rng.IntN(6) {
		case 0:
			c.Multi(t.Context(), some(), some())
		case 1:
			c.SetACL(t.Context(), somewhere(), []zk.ACL{open[0], {Perms: 1, Scheme: "digest", ID: fmt.Sprint("u:", rng.Int())}}, -1)
		default:
			c.Async(t.Context(), some()).Wait()
		}
	}
}

// dump returns all that a client sees of a subtree, except /zookeeper.
func dump(t *testing.T, c *zk.Client, at string) string {
	t.Helper()
	if at == "/zookeeper" {
		return ""
	}
	data, stat, err := c.Get(t.Context(), at)
	must(t, err)
	acl, _, err := c.GetACL(t.Context(), at)
	must(t, err)
	children, err := c.Children(t.Context(), at)
	must(t, err)
	text := fmt.Sprintf("%s %q %v %v\n", at, data, stat, acl)
	for _, name := range slices.Sorted(slices.Values(children)) {
		text += dump(t, c, path.Join(at, name))
	}
	return text
}

// transactions returns the times and digests in a server's logs.
func transactions(t *testing.T, dataDir string) map[proto.Zxid]proto.Txn {
	all := map[proto.Zxid]proto.Txn{}
	logs, _ := filepath.Glob(filepath.Join(dataDir, versionDir, "log.*"))
	for _, log := range logs {
		_, err := storage.ReadLog(vfs.OS, log, 0, func(e storage.Entry) (err error) {
			all[e.Zxid], err = e.Txn()
			return err
		})
		must(t, err)
	}
	for _, z := range slices.Sorted(maps.Keys(all)) {
		if txn := all[z]; txn.Digest.Version == 0 { // a failed write changes nothing, and has none
			txn.Digest = all[z-1].Digest
			all[z] = txn
		}
	}
	return all
}
