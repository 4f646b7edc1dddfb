// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

func TestWorldReadableDataFiles(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		top, err := os.MkdirTemp("/tmp", "doctor") // TMPDIR may be private
		must(t, err)
		t.Cleanup(func() { os.RemoveAll(top) })
		opt := options()
		opt.DataDir = top
		s := servertest.Start(t, opt)
		files, c := filepath.Join(top, "version-2"), offline(t)
		config := writeConfig(t, top, "")
		must(t, os.Chmod(top, 0o755))
		must(t, os.Chmod(files, 0o755))
		must(t, os.Chmod(files+"/snapshot.0", 0o644))
		c.finds(config)

		closed := []zk.ACL{{Perms: proto.PermAll, Scheme: "ip", ID: "192.0.2.1"}}
		_, err = connect(t, s.Addr()).Create(t.Context(), "/closed", nil, closed, 0)
		must(t, err)
		c.finds(config, "warning disk .*any local user can read closed znodes .*snapshot.0")
		must(t, os.Chmod(top, 0o750))
		c.finds(config)
		must(t, os.Chmod(top, 0o755))
		must(t, os.Chmod(files+"/snapshot.0", 0o640))
		must(t, os.Chmod(files+"/log.1", 0o640))
		c.finds(config)
	})
}
