// SPDX-License-Identifier: Apache-2.0

package handover

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/zk"
)

// Apache's server replays a log with each of Keeper's writes: alone and in a multi, with and without an
// effect, and refused. It compares the digest of each transaction.
func TestReferenceReplaysKeeperWrites(t *testing.T) {
	if !strings.HasSuffix(os.Getenv("SUT"), " server") {
		t.Skip("the server under test is not paddock")
	}
	p := newPlace(t)
	cfg := filepath.Join(p.dir, "zoo.cfg")
	text, err := os.ReadFile(cfg)
	must(t, err)
	must(t, os.WriteFile(cfg, append(text, "keeper.features=true\n"...), 0o600))
	p.start("sut")
	c, err := zk.Connect(t.Context(), p.addr)
	must(t, err)
	defer c.Detach()

	create := func(path string, flags zk.CreateFlags) zk.Op {
		return zk.CreateIfNotExistsOp(path, []byte(path), zk.OpenACL, flags)
	}
	for root, alone := range map[string]bool{"/alone": true, "/multi": false} {
		ops := []zk.Op{
			zk.CheckNotExistsOp(root, zk.AnyVersion), create(root, 0), create(root, 0), zk.CheckNotExistsOp(root, 5), zk.CheckStatOp(root, zk.AnyStat()),
			create(root+"/e", zk.Ephemeral), create(root+"/leaf", 0), create(root+"/tree", 0), create(root+"/tree/e", zk.Ephemeral),
			zk.CreateContainerOp(root+"/tree/c", nil, zk.OpenACL), create(root+"/tree/c/x", 0),
			zk.TryDeleteOp(root+"/leaf", 5), zk.TryDeleteOp(root+"/tree", 0), zk.TryDeleteOp(root+"/no/parent", 0), zk.TryDeleteOp(root+"/leaf", 0),
			zk.DeleteRecursiveOp(root+"/tree", 4), zk.DeleteRecursiveOp(root+"/tree", 4), zk.DeleteRecursiveOp(root+"/no/parent", 1),
			create(root+"/tree", 0), create(root+"/leaf", 0), zk.DeleteRecursiveOp(root+"/leaf", 1),
		}
		run := func(ops ...zk.Op) (err error) {
			if !alone {
				_, err = c.Multi(t.Context(), append([]zk.Op{zk.SetOp("/", []byte(root), zk.AnyVersion)}, ops...)...)
			}
			for i := 0; alone && i < len(ops) && err == nil; i++ {
				_, err = c.Async(t.Context(), ops[i]).Wait()
			}
			return err
		}
		must(t, run(ops...))
		for code, op := range map[error]zk.Op{
			zk.ErrNodeExists: zk.CheckNotExistsOp(root, 0), zk.ErrNoNode: create(root+"/no/parent", 0),
			zk.ErrNotEmpty: zk.DeleteRecursiveOp(root, 1), zk.ErrBadVersion: zk.CheckStatOp(root, zk.Stat{}),
		} {
			if err := run(op); !errors.Is(err, code) {
				t.Errorf("%s: %v, want %v", root, err, code)
			}
		}
	}
	must(t, c.Close()) // so that no session expires between the trees
	before := readTree(t, p.addr)
	if before["/multi/tree"] == "" || before["/alone/tree"] == "" || before["/alone/tree/c"] != "" {
		t.Errorf("the tree is %v", before)
	}
	p.end(syscall.SIGKILL)
	p.start("reference")
	sameTree(t, "under the reference", before, readTree(t, p.addr))
	p.checkDigest("reference")

	// The next transactions have Apache's digest, which paddock compares with its own.
	p.end(syscall.SIGKILL)
	p.start("sut")
	sameTree(t, "back under paddock", before, readTree(t, p.addr))
	p.checkDigest("sut")
}
