// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"net"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zktest"
)

// A listlessConn makes a server respond to the request for its list as earlier releases do.
type listlessConn struct{ net.Conn }

func (c listlessConn) Write(b []byte) (int, error) {
	return c.Conn.Write(bytes.ReplaceAll(b, []byte("/zookeeper/acl.subtrees"), []byte("/zookeeper/no-such-node")))
}

// withoutList runs a command for a server that does not tell its list.
func withoutList(t *testing.T, addr, stdin, command string) (stdout, stderr string, status int) {
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := testnet.Dialer(t)(ctx, addr)
		if err != nil {
			return nil, err
		}
		return listlessConn{conn}, nil
	}
	var out, complaints strings.Builder
	args := split("-server " + addr + " " + asShop + command)
	status = RunWith(t.Context(), dial, args, strings.NewReader(stdin), &out, &complaints)
	return out.String(), complaints.String(), status
}

func TestCopiesWithAnUnknownList(t *testing.T) {
	const (
		list  = "/shop,/shop/public,/shop/teams/*,/prices,/mixed"
		setup = `create /shop '' auth::cdrwa
			create -p /shop/db/key secret
			create /shop/public
			create /shop/teams
			create /shop/news '' auth::cdrwa,world:anyone:r
			create /shop/news/draft secret auth::cdrwa,world:anyone:r
			create /prices '' auth::cdrwa,world:anyone:r
			create /prices/tea 7
			create /prices/fixed 9 auth::cdrwa,world:anyone:r
			create /mixed '' auth::cdrwa,world:anyone:r
			create /mixed/inbox '' auth::cdrwa,world:anyone:w
			create /mixed/inbox/mail '' auth::cdrwa,world:anyone:w
			create /archive`
	)
	// forbidden is what a stranger must not do afterwards. Without it, the command does not depend on the list.
	for name, tt := range map[string]struct{ export, command, forbidden string }{
		"into a nested listed znode": {"", "cp /shop/db /shop/public/db", "get /shop/public/db/key"},
		"onto a nested listed znode": {"", "cp -f /shop/db/key /shop/public", "get /shop/public"},
		"below a wildcard":           {"", "mv /shop/db /shop/teams/db", "get /shop/teams/db/key"},
		"a key without an ACL":       {"export --no-acl /shop/db", "import - /shop/teams/db", "get /shop/teams/db/key"},
		"out of a read-only parent":  {"", "mv /prices/tea /archive/tea", "set /archive/tea 0"},
		"with a read-only parent":    {"", "cp /prices /archive/prices", "set /archive/prices/tea 0"},
		"the same in a file":         {"export /prices/tea", "import - /archive/tea", "set /archive/tea 0"},
		"a read-only znode":          {"", "cp /shop/news /archive/news", "get /archive/news"},
		"past a read-only parent":    {"export /shop/news/draft", "import - /archive/draft", "get /archive/draft"},
		"past a write-only parent":   {"export /mixed/inbox/mail", "import - /archive/mail", "set /archive/mail x"},

		"a rename":                 {"", "mv /shop/db /shop/old", ""},
		"a new branch":             {"", "cp /shop/db/key /shop/old/db/key", ""},
		"a rename below read-only": {"", "mv /prices/tea /prices/coffee", ""},
		"as closed as its parent":  {"export /prices/fixed", "import - /archive/fixed", ""},
		"an open source":           {"", "cp /archive /shop/public/archive", ""},
		"a key of a closed parent": {"export --no-acl /shop/db", "import - /shop/new", ""},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				settings := map[string]string{"acl.subtrees": list, "4lw.commands.whitelist": "srvr"}
				addr := zktest.Start(t, zktest.WithSettings(settings)).Addr()
				try(t, addr, setup, asShop+"-stop-on-error", exitOK)
				run := func(flag string) (stderr string, status int) {
					file := ""
					if tt.export != "" {
						file, _, _ = withoutList(t, addr, "", flag+tt.export)
					}
					_, stderr, status = withoutList(t, addr, file, flag+tt.command)
					return stderr, status
				}
				before := try(t, addr, "", asShop+"export /", exitOK)
				stderr, status := run("")
				if tt.forbidden != "" {
					if status != exitFailed || !strings.Contains(stderr, "--acl-subtrees") {
						t.Fatalf("status %d, and no advice to pass the list: %s", status, stderr)
					}
					diff(t, try(t, addr, "", asShop+"export /", exitOK), before)
					stderr, status = run("--acl-subtrees " + list + " ")
					try(t, addr, "", tt.forbidden, exitFailed, "Insufficient permission")
				}
				if status != exitOK {
					t.Errorf("status %d: %s", status, stderr)
				}
			})
		})
	}
}
