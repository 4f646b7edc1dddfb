// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	"paddock/internal/test/servertest"
)

func TestBackupNamesAMemberWithoutQuorum(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "pp", servertest.Options{})
	e.Start()
	e.Leader()
	e.Stop(2)
	member := e.Server(1)
	servertest.Await(t, "the loss of the quorum", func() bool { return member.Mode() == "" })
	wantPast(t, member.DataDir, "backup --server "+member.Addr()+" "+t.TempDir(), 1,
		"paddock: "+member.Addr()+": *back up another member*")
}
