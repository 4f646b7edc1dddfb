// SPDX-License-Identifier: Apache-2.0

package config

import (
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/vfs"
)

func TestProposalAndWithdrawalAreDurable(t *testing.T) {
	members, err := quorum.Parse("server.1=127.0.0.1:2888:3888\nversion=1")
	if err != nil {
		t.Fatal(err)
	}
	c := &Config{ConfigFile: "/conf/zoo.cfg"}
	c.Ensemble.Members = members
	c.Ensemble.ReconfigEnabled = true
	m := vfs.NewMem()
	if err := m.MkdirAll("/conf", 0o755); err != nil {
		t.Fatal(err)
	}
	d := NewDynamic(c, m)
	for _, step := range []struct {
		name    string
		seen    *quorum.Config
		pending bool
	}{
		{"proposal", members.WithVersion(2), true},
		{"withdrawal", members, false},
	} {
		if err := d.Seen(step.seen); err != nil {
			t.Fatal(err)
		}
		if pending, _ := vfs.Exists(m.CrashClone(nil), nextFile(c.ConfigFile)); pending != step.pending {
			t.Errorf("a power failure undoes the %s", step.name)
		}
	}
}
