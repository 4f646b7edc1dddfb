// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zktest"
)

// The shell does not know that the server's limit is raised.
func TestImportOfALargeValueWarnsAndSucceeds(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := zktest.Start(t, zktest.WithSetting("jute.maxbuffer", "10000000")).Addr()
		for _, command := range []string{"import -n -", "import -"} {
			_, stderr, status := lines(t, "/=a="+strings.Repeat("x", 9e6), split("-server "+addr+" "+command)...)
			if status != exitOK || !strings.Contains(stderr, "the largest znode has 9000002 bytes") {
				t.Errorf("%s: status %d, %q", command, status, stderr)
			}
		}
	})
}

func TestCommandsOfAScriptAreLimited(t *testing.T) {
	usual := maxCommand
	maxCommand = 1000
	defer func() { maxCommand = usual }()
	t.Setenv("JVMFLAGS", "-Djute.maxbuffer=5000")
	comments := strings.Repeat("# a comment\n", 3000)
	for name, tt := range map[string]struct {
		script  string
		refused bool
	}{
		"long line":  {strings.Repeat("x", 30_000), true},
		"open quote": {"set /a '" + comments, true},
		"many lines": {comments, false},
	} {
		_, stderr, status := lines(t, tt.script+"\nhistory", "-server", noServer(t))
		if (status != exitOK) != tt.refused || strings.Contains(stderr, "over 10000 bytes") != tt.refused {
			t.Errorf("%s: status %d, %.200q", name, status, stderr)
		}
	}
}

func TestTransactionsFitALowerLimit(t *testing.T) {
	t.Setenv("JVMFLAGS", "-Djute.maxbuffer=20000")
	addr := zktest.Start(t, zktest.WithSetting("jute.maxbuffer", "20000")).Addr()
	content := files{}
	for i := range 100 {
		content[fmt.Sprintf("%03d%s/f", i, strings.Repeat("x", 150))] = strings.Repeat("x", 9000)
	}
	succeed(t, addr, "import", directoryWith(t, content), "/j")
	succeed(t, addr, "mv", "/j", "/k")
	succeed(t, addr, "deleteall", "/k")
}
