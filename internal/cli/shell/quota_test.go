// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zktest"
)

func TestEveryZnodeOfANewQuotaIsProtected(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := zktest.Start(t).Addr()
		asOperator(t, addr, "create -p /a/b", "setAcl /zookeeper/quota auth::cdrwa,world:anyone:r", "setquota -N 1 /a/b")
		for _, path := range []string{"/a", "/a/b", "/a/b/zookeeper_limits", "/a/b/zookeeper_stats"} {
			_, stderr, status := lines(t, "set /zookeeper/quota"+path+" count=0,bytes=0", "-server", addr)
			if status != exitFailed || !strings.Contains(stderr, "Insufficient permission") {
				t.Errorf("anonymous set of %s: status %d, %q", path, status, stderr)
			}
		}
	})
}

func TestNoteOnHardQuotas(t *testing.T) {
	for enforce, notes := range map[string]bool{"true": false, "false": true} {
		servertest.Bubble(t, func(t *testing.T) {
			settings := map[string]string{"enforceQuota": enforce, "4lw.commands.whitelist": "diag"}
			stderr := asOperator(t, zktest.Start(t, zktest.WithSettings(settings)).Addr(), "create /a", "setquota -N 5 /a")
			if strings.Contains(stderr, "only with enforceQuota=true") != notes {
				t.Errorf("enforceQuota=%s: %q", enforce, stderr)
			}
		})
	}
}

func TestSetQuotaCompletesAQuota(t *testing.T) {
	for missing, limits := range map[string]string{
		"zookeeper_limits": "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=3",
		"zookeeper_stats":  "count=9,bytes=-1=;byteHardLimit=-1;countHardLimit=3",
	} {
		servertest.Bubble(t, func(t *testing.T) {
			addr := zktest.Start(t, zktest.WithSettings(map[string]string{"enforceQuota": "true"})).Addr()
			asOperator(t, addr, "create /a", "setquota -n 9 /a", "delete /zookeeper/quota/a/"+missing,
				"create /a/b 12345", "setquota -N 3 /a", "create /a/c")
			stdout, _, _ := lines(t, "listquota /a", "-server", addr)
			if want := "Output quota for /a " + limits + "\nOutput stat for /a count=3,bytes=5\n"; stdout != want {
				t.Errorf("without %s: got %q, want %q", missing, stdout, want)
			}
			if _, _, status := lines(t, "create /a/d", "-server", addr); status != exitFailed {
				t.Errorf("without %s: the quota is not enforced", missing)
			}
		})
	}
}
