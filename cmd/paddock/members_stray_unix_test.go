// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"os"
	"testing"
)

func TestMembersBeginNoEnsembleBesideFiles(t *testing.T) {
	p := newPods(t, 3)
	p.stay = true
	data := p.all[1].dir + "/data"
	must(t, os.MkdirAll(data+"/old/version-2", 0o755))
	must(t, os.WriteFile(data+"/old/version-2/snapshot.5", nil, 0o644))
	p.start(1, 2, 3)
	p.waits(1, "set ZOO_DATA_DIR="+data+"/old")
	p.waits(2, "the servers [1] found ZooKeeper data files")

	// Beside the same files, an empty member copies a leader's tree.
	p.kill(1)
	must(t, os.Rename(data+"/old", data+"/.old"))
	p.start(1)
	p.serve(1, 2, 3)
	p.create(2, "/kept")
	p.kill(1)
	must(t, os.Rename(data+"/.old", data+"/old"))
	must(t, os.RemoveAll(data+"/version-2"))
	must(t, os.RemoveAll(data+"/log/version-2"))
	p.start(1)
	p.hold("kept", 1)
}
