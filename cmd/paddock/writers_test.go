// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/observe/audit"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

func TestEveryMemberNamesEveryWriter(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	settings := steady(ca.Keys("ssl.", ca.Issue("server")))
	settings["client.portUnification"], settings["saslUser.bob"] = "true", "secret"
	e := servertest.NewEnsemble(t, "pppo", servertest.Options{Command: paddock("server").Args, Settings: settings})
	e.Start()
	leader := e.Leader()
	const observer = 4
	follower, other := leader%3+1, (leader+1)%3+1

	withDigest := func(id int, credential string) *zk.Client {
		c := servertest.Connect(t, e.Addr(id))
		must(t, c.AddAuth(t.Context(), "digest", []byte(credential)))
		return c
	}
	clients := map[string]*zk.Client{
		"digest:leo":  withDigest(leader, "leo:secret"),
		"digest:ann":  withDigest(follower, "ann:secret"),
		"digest:":     withDigest(follower, "secret"), // without a colon, the name is the password
		"sasl:bob":    servertest.Connect(t, e.Addr(other), zk.WithSASL(zk.DigestMD5("bob", "secret"))),
		"x509:CN=eve": servertest.Connect(t, e.Addr(observer), zk.WithTLS(ca.Client(ca.Issue("eve")))),
	}
	writeAndCheck := func(dir string, members ...int) {
		t.Helper()
		for user, c := range clients {
			servertest.Await(t, "a write", func() bool {
				_, err := c.Create(t.Context(), dir+user+"-", nil, zk.OpenACL, zk.Sequential)
				return err == nil
			})
		}
		for _, id := range members {
			dataDir := e.Server(id).DataDir
			servertest.Await(t, fmt.Sprint("the writers of ", dir, " on server ", id), func() bool {
				out, _ := paddock("history", "/", "--json", "--from", dataDir).Output()
				for user := range clients {
					line := fmt.Sprintf(`"path":"%s%s-.*"user":"%[2]s","address":"127\.0\.0\.1`, dir, user)
					if !regexp.MustCompile(line).Match(out) {
						return false
					}
				}
				return true
			})
			main, _ := audit.ClientFiles(dataDir)
			text, err := os.ReadFile(main.Path)
			must(t, err)
			if strings.Contains(string(text), "secret") {
				t.Errorf("server %d has recorded a password:\n%s", id, text)
			}
		}
	}
	writeAndCheck("/first-", 1, 2, 3, observer)

	e.Kill(leader)
	clients["digest:leo"] = withDigest(e.Leader(), "leo:secret") // the other sessions survive the election
	writeAndCheck("/after-the-election-", follower, other, observer)

	e.Start(leader)
	e.Leader()
	writeAndCheck("/after-the-catch-up-", leader)

	// This time no synchronization repeats the descriptions, so the leader must send them again.
	e.Stop(leader)
	main, _ := audit.ClientFiles(e.Server(leader).DataDir)
	must(t, os.Remove(main.Path))
	e.Start(leader)
	e.Leader()
	writeAndCheck("/after-the-restart-", leader)
}
