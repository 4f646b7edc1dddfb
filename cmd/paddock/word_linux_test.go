// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"paddock/internal/test/certtest"
)

func TestFourLetterWord(t *testing.T) {
	t.Parallel()
	onTestHost(t, func(h *testHost) {
		ca := certtest.NewCA(t)
		keys := "dataDir=@/a secureClientPort=2181 admin.enableServer=false 4lw.commands.whitelist=ruok,hash"
		for key, value := range ca.Keys("ssl.", ca.Issue("server")) {
			keys += " " + key + "=" + value
		}
		h.serve("@/tls.cfg", keys)
		h.write("@/lonely/myid", "1")
		h.write("@/lonely.cfg", "dataDir=@/lonely\nclientPort=2182\ntickTime=2000\ninitLimit=5\nsyncLimit=5\n"+
			"server.1=127.0.0.1:2881:3881\nserver.2=127.0.0.1:2882:3882\n")
		startLogged(t, h.command("server @/lonely.cfg"), "no election connection")
		h.setenv("PADDOCK_SERVER=localhost:2181", "PADDOCK_TLS_TRUSTSTORE="+ca.TrustStore(certtest.PEM),
			"PADDOCK_TLS_KEYSTORE="+ca.Issue("operator").KeyStore(certtest.PEM))

		for _, tt := range []struct {
			args           string
			status         int
			stdout, stderr string
		}{
			{"ruok", 0, "imok", ""},
			{"hash", 0, "", ""},
			{"ruok localhost 127.0.0.1", 0, "==> localhost:2181 <==\nimok\n==> 127.0.0.1:2181 <==\nimok\n", ""},
			{"ruok localhost:1,localhost", 1, "==> localhost:1 <==\n==> localhost:2181 <==\nimok\n", "refused"},
			{"cons", 1, "cons is not executed because it is not in the whitelist.\n", "localhost:2181: add cons to"},
			{"srvr --tls=false localhost:2182", 1,
				"This ZooKeeper instance is not currently serving requests\n", "localhost:2182: it is not serving"},
			{"what", 1, "", "localhost:2181: "},
			{"ruok --tls=false", 1, "", "localhost:2181: "},
			{"hash --tls=false", 1, "", "localhost:2181: "},
			{"localhost:2181", 2, "", "must be a four-letter word"},
			{"", 2, "", "must be a four-letter word"},
			{"ruok localhost:2182", 1, "", "this is not a TLS port"},
			{"ruok localhost 2181", 2, "", "as in localhost:2181"},
			{"ruok localhost:port", 2, "", "port"},
		} {
			var stderr strings.Builder
			cmd := h.command("4lw --timeout 60s " + tt.args)
			cmd.Stderr = &stderr
			stdout, _ := cmd.Output()
			ok := string(stdout) == tt.stdout && strings.Contains(stderr.String(), tt.stderr)
			if !ok || cmd.ProcessState.ExitCode() != tt.status {
				t.Errorf("%+v: got %v, %q and %q", tt, cmd.ProcessState, stdout, &stderr)
			}
		}
	})
}
