// SPDX-License-Identifier: Apache-2.0

package browse_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func TestImportWarnsOfItsCost(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		const export = `{"format":1,"root":"/a","znodes":[{"path":"/a","counter":600000},{"path":"/a/b","counter":600000}]}`
		newSite(t).Do("POST", "/api/v1/import?dryRun=true", []byte(export)).
			Want(http.StatusOK, `"warnings":["this operation writes about`, "mostly to raise sequence counters")
	})
}

func TestUndoOfALargeOldValue(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const route = "/api/v1/history/undo"
		s := consoletest.NewSite(t, true, zktest.WithSetting("jute.maxbuffer", "4194304"))
		s.Create("/app", "", "/app/a b", "")
		s.Must(s.ZK.Multi(t.Context(), slices.Repeat([]zk.Op{zk.SetOp("/app/a b", nil, zk.AnyVersion)}, 1000)...))
		s.Set("/app/a b", strings.Repeat("x", 2_000_000))
		since := s.Remove("/app/a b")
		body := object{"path": "/a b", "since": since, "until": since, "values": true}

		consoletest.For(t, s.Servers+"/app", s.Dir).Do("POST", route, body).Want(http.StatusConflict, "Refused", "2.0 GB",
			"paddock undo '/app/a b' --since "+since+" --until "+since+" --values -i --from ",
			" --server "+s.Servers+" --max-request 3000000")

		cfg := filepath.Join(t.TempDir(), "zoo.cfg")
		settings := "clientPort=2181\njute.maxbuffer=4194304\ndataDir=" + filepath.ToSlash(s.Dir)
		s.Must(nil, os.WriteFile(cfg, []byte(settings), 0o600))
		consoletest.For(t, s.Servers+"/app", cfg).Do("POST", route, body).Want(http.StatusOK, "1 znode created")
		if stat, _, err := s.ZK.Exists(t.Context(), "/app/a b"); stat.Version != 1001 || stat.DataLength != 2_000_000 {
			t.Errorf("the znode has %+v: %v", stat, err)
		}
	})
}
