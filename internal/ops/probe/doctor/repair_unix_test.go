// SPDX-License-Identifier: Apache-2.0

//go:build unix

package doctor

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestRepairedFiles(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options()
		opt.Hooks.FS = nil // only real directories are pinned
		opt.OnDisk = true
		s := servertest.Start(t, opt)
		c := connect(t, s.Addr())
		stale := filepath.Join(t.TempDir(), "copy")
		s.BeforeFileChange()
		must(t, os.CopyFS(stale, os.DirFS(s.DataDir)))
		create(t, c, 3, "/gap", 1, 0)

		s.BeforeFileChange()
		must(t, os.Rename(s.DataDir, s.DataDir+".old"))
		servertest.Await(t, "the first failed repair", func() bool { return s.Local().Repairs().Failures == 1 })
		newClinic(t).finds(s.Addr(), "warning server .* cannot repair its data files")
		time.Sleep(time.Minute)
		newClinic(t).finds(s.Addr(), "warning logs .* failed to repair them")

		switched := time.Now()
		s.BeforeFileChange()
		must(t, os.Rename(stale, s.DataDir))
		time.Sleep(time.Minute)
		create(t, c, 3, "/after", 1, 0)
		has(t, newClinic(t).finds(s.Addr(), "note logs .* was switched"), "put it back at the configured path")

		must(t, s.Stop())
		offline(t).finds(s.ConfigFile(), "note logs .* a repair left a gap")
		report, err := offline(t).run(t.Context(), s.ConfigFile())
		must(t, err)
		if from := report.Servers[0].HistoryFrom; from.Before(switched) {
			t.Errorf("the history begins at %v, before the gap", from)
		}
	})
}
