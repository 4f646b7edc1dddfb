// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/progress"
	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
)

// A steadyServer writes the files of a server with a constant load, and retains a week of them.
type steadyServer struct {
	*rig
	znodes    int
	tree      *tree.Tree
	last      proto.Zxid
	log       []byte
	snapshots []proto.Zxid // each is followed by one log
}

func (s *steadyServer) path(kind string, z proto.Zxid) string {
	return filepath.Join(s.opt.DataDir, "version-2", fmt.Sprintf("%s.%x", kind, int64(z)))
}

func (s *steadyServer) apply(writes int) {
	w := s.tree.Write(nil)
	defer w.Close()
	for range writes {
		path, data := fmt.Sprint("/", int(s.last)%s.znodes), make([]byte, 200)
		txn := &proto.Txn{Zxid: s.last + 1, Time: time.Now().UnixMilli(), Type: proto.OpSetData,
			Body: &proto.SetDataTxn{Path: path, Data: data, Version: int32(int(s.last) / s.znodes)}}
		if int(s.last) < s.znodes {
			txn.Type = proto.OpCreate
			txn.Body = &proto.CreateTxn{Path: path, Data: data, ACL: zk.OpenACL, ParentCversion: int32(txn.Zxid)}
		}
		w.Apply(txn)
		s.last = txn.Zxid
		payload := txn.Append(nil)
		s.log = binary.BigEndian.AppendUint64(s.log, uint64(adler32.Checksum(payload)))
		s.log = binary.BigEndian.AppendUint32(s.log, uint32(len(payload)))
		s.log = append(append(s.log, payload...), 'B')
	}
	must(s.T, os.WriteFile(s.path("log", s.snapshots[len(s.snapshots)-1]+1), s.log, 0o600))
	s.dateFiles(s.opt.DataDir)
}

// snapshot also starts a log, and purges the files that are older than a week.
func (s *steadyServer) snapshot() {
	written, err := backup.WriteSnapshot(s.Context(), s.tree, s.last, s.TempDir(), progress.None)
	must(s.T, err)
	must(s.T, os.Rename(written, s.path("snapshot", s.last)))
	s.dateFiles(s.opt.DataDir)
	s.snapshots = append(s.snapshots, s.last)
	s.log = append([]byte("ZKLG\x00\x00\x00\x02"), make([]byte, 8)...)
	for len(s.snapshots) > 1 {
		next, err := os.Stat(s.path("snapshot", s.snapshots[1]))
		if must(s.T, err); time.Since(next.ModTime()) < 7*day {
			return
		}
		must(s.T, os.Remove(s.path("snapshot", s.snapshots[0])))
		must(s.T, os.Remove(s.path("log", s.snapshots[0]+1)))
		s.snapshots = s.snapshots[1:]
	}
}

// ratio returns the size of these chains, as a multiple of the size of the server's files.
func (s *steadyServer) ratio(chains []*chain) float64 {
	var own, stored int64
	entries, err := os.ReadDir(filepath.Join(s.opt.DataDir, "version-2"))
	must(s.T, err)
	for _, e := range entries {
		info, err := e.Info()
		must(s.T, err)
		own += info.Size()
	}
	for _, c := range chains {
		for _, o := range c.objects {
			stored += o.Size
		}
	}
	return float64(stored) / float64(own)
}

// The first chain is not counted, because it has all that the server had retained before.
func TestWeekOfChainsTakesTwiceTheServersFiles(t *testing.T) {
	t.Parallel()
	inMemory(t, func(r *rig) {
		const step = 3 * time.Hour
		random := rand.New(rand.NewPCG(1, 1))
		r.opt.DataDir, r.opt.NoTrial = r.TempDir(), true
		must(r.T, os.Mkdir(filepath.Join(r.opt.DataDir, "version-2"), 0o700))
		s := &steadyServer{rig: r, znodes: 100, tree: tree.NewOnHeap()}
		s.snapshot()
		for age := step; age < 15*day; age += step {
			s.apply(100)
			testutil.SkipTime(r.T, step)
			if age >= 7*day {
				_, err := r.try()
				must(r.T, err)
			}
			if random.IntN(2) == 0 {
				s.snapshot()
			}
		}
		r.wantChains("1 2 3 4 5 6 7 8")
		ratio := s.ratio(r.chains()[1:])
		r.Logf("seven daily chains take %.2f times the size of the server's files", ratio)
		if ratio > 2 {
			r.Fail()
		}
	})
}
