// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A list that is understood gets as far as the server, which is alone and refuses it.
func TestReconfigFile(t *testing.T) {
	const line, understood = "server.1=127.0.0.1:1:2:participant;127.0.0.1:3", "KeeperErrorCode = Reconfig is disabled"
	addr := serverAddr(t)
	file := filepath.Join(t.TempDir(), "members")
	for _, tc := range []struct{ name, text, says string }{
		{"plain", line, understood},
		{"a continued line", "server.1=127.0.0.1:1:2:\\\n  participant;127.0.0.1:3\n", understood},
		{"with the version of config", line + "\nversion=100000000\n", understood},
		{"with a byte order mark", "\ufeff" + line, understood},
		{"a comment behind", "# members\n" + line + " # me\n", "members:2: server.1="},
		{"quotes", `server.1="127.0.0.1:1:2;3"`, "members:1: server.1="},
		{"another key", "standaloneEnabled=false\n" + line, "members:1: standaloneEnabled=false: does not belong"},
		{"UTF-16", "\xff\xfes\x00", "members: is in UTF-16"},
		{"comments only", "# none\n! yet\n", "members: names no member"},
		{"empty", "", "members: names no member"},
	} {
		if err := os.WriteFile(file, []byte(tc.text), 0o666); err != nil {
			t.Fatal(err)
		}
		if stdout, stderr, status := paddock(t, "-server", addr, "reconfig", "-file", file); status != exitFailed || stdout != "" || !strings.Contains(stderr, tc.says) {
			t.Errorf("%s: status %d, %q, %q", tc.name, status, stdout, stderr)
		}
	}
}
