// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/dirtest"
)

func TestDynamicReportsFailedSyncs(t *testing.T) {
	dirtest.FailEachSync(t, func(t *testing.T, fault *dirtest.SyncFault) func() error {
		m := vfs.NewMem()
		members, err := quorum.Parse("server.1=127.0.0.1:2888:3888\nversion=1")
		err = errors.Join(err, m.MkdirAll("/conf", 0o755))
		if err != nil {
			t.Fatal(err)
		}
		c := &Config{ConfigFile: "/conf/zoo.cfg"}
		c.Ensemble.Members = members
		c.Ensemble.ReconfigEnabled = true
		d := NewDynamic(c, fault.Wrap(m))
		return func() error {
			proposalErr := d.Seen(members.WithVersion(2))
			withdrawalErr := d.Seen(members)
			return errors.Join(proposalErr, withdrawalErr)
		}
	})
}
