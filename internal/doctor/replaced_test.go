// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"path/filepath"
	"testing"

	"paddock/internal/servertest"
	"paddock/proto"
	"paddock/zk"
)

func TestTreeThatDiffersAndReplacedData(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "ppp", options())
	e.Start()
	leader := e.Leader()
	odd := e.Server(leader%3 + 1)
	spoil := func(name string, until func() bool) {
		w := odd.Local().Tree().Write(nil)
		w.ApplyOp(&proto.Txn{Zxid: 1}, proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: name, ACL: zk.OpenACL, ParentCversion: -1}})
		w.Close()
		connect(t, e.Addr(leader))
		servertest.Await(t, "the verdict", until)
	}
	const gaveUp = "warning logs .*: at .* the server gave up its data up to zxid 0x.*: this server's tree differed"

	spoil("/stray", func() bool { h := odd.Local().Health(); return h.Serving && h.Verdict.Copied })
	e.Leader()
	newClinic(t).finds(e.Addr(), gaveUp, "note digests .* it has copied the leader's")

	spoil("/again", func() bool { return odd.Local().Health().Verdict.Out() })
	has(t, newClinic(t, "peers").finds(odd.Addr(), "error digests .* so it stays out", gaveUp), "move its version-2")

	odd.Kill()
	text := offline(t).finds(odd.ConfigFile(), "error digests .* so it stays out", gaveUp)
	has(t, text, "run: paddock restore --from .*paddock.kept.* --admin")

	for note, want := range map[string]string{
		`{"differs":true}`:                "no quorum says",
		`{"differs":true,"led":true}`:     "gave up the lead",
		`{"differs":true,"excused":true}`: "as those of most members do",
	} {
		write(t, filepath.Join(odd.DataDir, "version-2", ".paddock.digest"), note)
		offline(t).finds(odd.ConfigFile(), "error digests .*"+want, gaveUp)
	}
}
