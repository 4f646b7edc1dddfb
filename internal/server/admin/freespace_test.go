// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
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
