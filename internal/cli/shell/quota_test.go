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
