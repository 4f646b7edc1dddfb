// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/server/ensemble"
	"paddock/proto"
)

func TestWordsRespondWhileADiskHangs(t *testing.T) {
	a := idle(t, map[string]string{"4lw.commands.whitelist": "*"})
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		recovered := make(chan struct{})
		a.src.FreeBytes = func(string) (int64, error) {
			calls.Add(1)
			<-recovered
			return 1 << 30, nil
		}
		began := time.Now()
		for range 3 {
			got := string(a.FourLetter("lnge"))
			if !strings.Contains(got, "dataLogDir does not respond") || !strings.Contains(got, "Restart is unsafe: true") {
				t.Errorf("with a hung disk, lnge returns %q", got)
			}
		}
		if waited := time.Since(began); waited != time.Second || calls.Load() != 1 {
			t.Errorf("three requests waited for %v and made %d calls, want 1s and 1", waited, calls.Load())
		}
		if got := string(a.FourLetter("mntr")); !strings.Contains(got, "zk_version") || strings.Contains(got, "dir_free") {
			t.Errorf("with a hung disk, mntr returns %q", got)
		}

		close(recovered)
		synctest.Wait()
		if got := string(a.FourLetter("lnge")); strings.Contains(got, "Warning") {
			t.Errorf("after the disk has recovered, lnge returns %q", got)
		}
	})
}

func TestCommandsDoNotReadAHungDisk(t *testing.T) {
	a := idle(t, map[string]string{"4lw.commands.whitelist": "*", "dataLogDir": t.TempDir()})
	a.src.SlowFsyncs = func() int64 { return 0 }
	a.src.AcceptedEpoch = func() (int64, error) {
		t.Error("diag has read acceptedEpoch from the hung disk")
		return 0, nil
	}
	a.src.LastSnapshot = func() (proto.Zxid, string, error) {
		t.Error("last_snapshot has read the hung disk")
		return 0, "", nil
	}
	synctest.Test(t, func(t *testing.T) {
		a.src.FreeBytes = func(dir string) (int64, error) {
			if strings.HasPrefix(dir, a.src.Config.DataDir) {
				<-t.Context().Done()
			}
			return 1 << 30, nil
		}
		check := func(got []byte, parts ...string) {
			t.Helper()
			for _, part := range parts {
				if !strings.Contains(string(got), part) {
					t.Errorf("no %q in\n%s", part, got)
				}
			}
		}
		command := func(name string) []byte { return a.Command(name, nil, func(string) bool { return true }).JSON() }
		check(a.FourLetter("dirs"), "datadir_size: -1\nlogdir_size: 0\n")
		check(a.FourLetter("conf"), "dataDirSize=-1\n", "dataLogSize=0\n")
		check(command("server_stats"), `"data_dir_size" : -1`, `"log_dir_size" : 0`)
		check(command("last_snapshot"), `"error" : "the disk does not respond"`)

		attributes := a.Attributes(nil)
		has := func(name string) bool {
			return slices.ContainsFunc(attributes, func(a Attribute) bool { return a.Name == name })
		}
		if has("DataDirSize") || !has("LogDirSize") {
			t.Errorf("the JMX attributes are %v", attributes)
		}

		a.src.Ensemble = func() ensemble.Health { return ensemble.Health{Sid: 3, Membership: theFour(t)} }
		check(a.FourLetter("diag"), `"server_id":3`)
	})
}

// The working directory may be on the hung disk too.
func TestWorkingDirectoryIsReadOnce(t *testing.T) {
	first := t.TempDir()
	t.Chdir(first)
	a := idle(t, map[string]string{"4lw.commands.whitelist": "*", "dataDir": "data"})
	t.Chdir(t.TempDir())
	for word, want := range map[string]string{
		"conf": "dataDir=" + filepath.Join(first, "data", "version-2") + "\n",
		"envi": "user.dir=" + first + "\n",
	} {
		if got := string(a.FourLetter(word)); !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}
