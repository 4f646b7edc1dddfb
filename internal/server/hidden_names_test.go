// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"net/netip"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// testHiddenName checks that tops and diag hide a name from an anonymous client. With byWhitelist, they must show it
// if the whitelist lists these words explicitly.
func testHiddenName(t *testing.T, name string, byWhitelist bool, start func(*testing.T, string) *servertest.Server) {
	for whitelist, shown := range map[string]bool{"*": false, "tops,diag": byWhitelist} {
		servertest.Bubble(t, func(t *testing.T) {
			s := start(t, whitelist)
			for _, word := range []string{"tops", "diag"} {
				text := wordOn(mustDial(t, s.Addr()), word)
				if !strings.HasPrefix(text, "{") || strings.Contains(text, name) != shown {
					t.Errorf("%s with the whitelist %s: want %s shown=%t, got %s", word, whitelist, name, shown, text)
				}
			}
		})
	}
}

func TestPlainPortHidesClientsOfTheSecurePort(t *testing.T) {
	const address = "192.0.2.9"
	testHiddenName(t, address, true, func(t *testing.T, whitelist string) *servertest.Server {
		ca := certtest.NewCA(t)
		s := servertest.Start(t, tlsOptions(t, ca, ca.Issue("server"), "4lw.commands.whitelist="+whitelist))
		host := testnet.Of(t).ClientAt(netip.MustParseAddr(address))
		certificate := certified(ca, "app")
		for range 10 { // the reports omit a host with fewer sessions
			c := servertest.Connect(t, s.SecureAddr(), certificate, zk.WithDialer(host.Dial))
			_, err := c.AddWatch(t.Context(), "/", zk.Persistent)
			if err != nil {
				t.Fatal(err)
			}
		}
		plaintext, err := host.Dial(t.Context(), s.SecureAddr())
		if err != nil {
			t.Fatal(err)
		}
		wordOn(plaintext, "ruok") // diag reports the address of a refused connection
		return s
	})
}

func TestMemoryReportsHideProtectedPaths(t *testing.T) {
	for name, tc := range map[string]struct {
		enforceAuth string
		root        []zk.ACL
	}{
		"by the root's ACL":    {"false", zk.CreatorAllACL},
		"by a mandatory login": {"true", zk.OpenACL},
	} {
		t.Run(name, func(t *testing.T) {
			testHiddenName(t, "/jobs", false, func(t *testing.T, whitelist string) *servertest.Server {
				s := servertest.Start(t, servertest.Options{Settings: map[string]string{
					"4lw.commands.whitelist": whitelist,
					"memory.dataLimit":       "1M",
					"enforce.auth.enabled":   tc.enforceAuth,
					"enforce.auth.schemes":   "digest",
				}})
				c := servertest.Connect(t, s.Addr(), zk.WithDigest("app", "secret"))
				_, err := c.SetACL(t.Context(), "/", tc.root, -1)
				if err != nil {
					t.Fatal(err)
				}
				fillJobs(t, c, 200) // growth is reported only while memory is short
				return s
			})
		})
	}
}
